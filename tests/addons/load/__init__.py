"""Load generation and the CPU model."""
