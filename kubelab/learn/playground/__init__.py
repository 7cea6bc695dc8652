"""The Python side of the site's playground, which `kubelab grade` also uses to replay links.

`worker.py` handles the messages of any page with a live cluster, and `session.py` adds the
terminal, practice tasks and links.

See also: `docs/reference/website.md`.
"""
