"""The code that each lab starts from. A starter runs, but does not pass the tests."""
