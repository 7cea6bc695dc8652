"""The static website: a live cluster, a playground, the course in JupyterLite and the manual."""
