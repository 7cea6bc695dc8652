"""The simulated filesystems of nodes and containers."""
