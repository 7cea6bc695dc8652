"""Puts milestones, decisions and chapters into words."""
