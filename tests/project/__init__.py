"""Tests of what the project ships: the wheel, the manual, the notebooks and the site."""
