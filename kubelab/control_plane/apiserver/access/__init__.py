"""Authentication, authorization and access reviews.

Start with `authentication.py`, then read `rbac.py`. `rule_resolver.py` indexes the RBAC rules.
"""
