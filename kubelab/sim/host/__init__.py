"""The Python process around a simulation: its memory, imports, files and notebook cells."""
