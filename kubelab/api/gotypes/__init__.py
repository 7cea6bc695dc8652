"""Go's representation of pod templates, from which Kubernetes computes template hashes.

This package contains the Go types of a template's fields and the printer (`printing.py`). The hash
itself is in `kubelab/control_plane/controllers/util/template_hash.py`.
"""
