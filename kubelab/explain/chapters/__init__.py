"""Groups a story's milestones into chapters. Start with `outline.py`."""
