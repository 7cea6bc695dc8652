"""Code and data that several test folders share."""
