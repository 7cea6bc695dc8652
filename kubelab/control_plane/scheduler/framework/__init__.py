"""The scheduling framework: extension points, profiles and the data that plugins read."""
