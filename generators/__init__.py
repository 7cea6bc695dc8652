"""Scripts that generate the data files in `kubelab/api`, and the manual's pictures and help pages.

They are run by hand. Each module's docstring explains what to download and how to run it.
"""
