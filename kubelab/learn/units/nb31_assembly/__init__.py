"""The questions and exercises of notebook 31."""
