"""`kubectl apply` and `kubectl replace`."""
