"""Builds of Dockerfiles, and the programs that run in the images that users supply.

See also: `docs/reference/own-images.md`.
"""
