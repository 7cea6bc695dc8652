"""Saving, handing in and restoring a student's work, and the copies that a browser keeps."""
