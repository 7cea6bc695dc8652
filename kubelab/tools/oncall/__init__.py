"""Diagnose why something is not running, find the smallest fix, and try what-if scenarios.

These tools combine information from several components, and work on simulated, served and imported
clusters. Only a change that was tested on a copy is called a fix. Kubernetes rules themselves
belong in the components that implement them. Start with `diagnosis.py`.
"""
