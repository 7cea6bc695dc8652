"""The OpenAPI documents, which describe the kinds and their paths to clients.

Start with `openapi.py`.
"""
