"""Authentication, authorization and access reviews.

Start with `authentication.py`, then read `rbac.py`. `api/rbac` indexes the RBAC rules.
"""
