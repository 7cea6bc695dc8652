"""Requests that the API server proxies: logs, exec, attach, port-forward and proxy."""
