"""Views of several forks at once: two futures side by side, and the sweeps that views offer."""
