"""Keeps a cluster's state in a real etcd."""
