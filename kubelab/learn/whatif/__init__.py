"""The What if… questions. Each folder is a pack, and `menu.py` lists them for the workbench.

See also: `docs/teaching/packs.md`.
"""
