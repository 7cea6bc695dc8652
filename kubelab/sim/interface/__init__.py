"""What all of the Python API shares: argument checks, notices and the display of results."""
