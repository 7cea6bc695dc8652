"""Reads and writes text: YAML, manifests, JSONPath, schedules and durations."""
