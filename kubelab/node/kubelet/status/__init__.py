"""Computing a pod's status and writing it to the API server."""
