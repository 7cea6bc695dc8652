"""Create, update and delete for every kind, with per-kind strategies and subresources."""
