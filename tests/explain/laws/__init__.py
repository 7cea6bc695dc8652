"""Generated stories, and the laws that every story must obey."""
