"""Diagnose why something is not running, find the smallest fix, and try what-if scenarios.

These tools combine information from several components, and work on simulated, served and imported
clusters. Every suggestion is tested on a copy. Kubernetes rules themselves belong in the components
that implement them. Start with `diagnosis.py`.
"""
