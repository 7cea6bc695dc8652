"""What surrounds every picture: its headline, its track, its controls and its text form."""
