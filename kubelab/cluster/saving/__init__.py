"""Saves a cluster as plain data, and builds a running cluster from that data.

`schema.py` defines the data, and `file.py` stores it. `capture.py` and `restore.py` convert between
the data and a world, and `clusters.py` adds the parts of a `Cluster` that are outside its world.
"""
