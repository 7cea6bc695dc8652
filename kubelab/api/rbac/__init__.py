"""What roles and bindings allow. The API server enforces it, and stories explain it."""
