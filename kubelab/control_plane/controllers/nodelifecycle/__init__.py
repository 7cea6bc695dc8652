"""The controllers that detect unhealthy nodes, taint them and evict their pods."""
