"""The contents of the images that a user has described or built, and their lookup by name."""
