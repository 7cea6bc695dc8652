"""Scripts that make data files of `kubelab`: those of `api` from published packages, by hand.

Here belongs what writes a file that the package brings. What reads it belongs to `kubelab`.
Each module says in its opening what to download and how to run it.
"""
