"""Mounting a pod's volumes and keeping their contents up to date."""
