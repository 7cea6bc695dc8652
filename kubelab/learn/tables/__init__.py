"""The course's tables of text, each of which is a YAML file."""
