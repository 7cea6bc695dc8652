"""The labs: for each one, its base class, the plumbing around it and its stages."""
