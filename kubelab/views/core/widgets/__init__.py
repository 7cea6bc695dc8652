"""The kernel's side of a widget: the scripts that it loads, its commands and its saved output."""
