"""`kubectl explain`."""
