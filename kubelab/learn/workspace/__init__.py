"""A learner's surroundings: their copy of the course, their seed and their notebook's kernel."""
