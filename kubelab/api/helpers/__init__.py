"""Rules about pods, nodes and volumes that several components share.

Upstream: k8s.io/component-helpers.
"""
