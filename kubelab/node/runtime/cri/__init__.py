"""The Container Runtime Interface and the simulated runtimes that implement it."""
