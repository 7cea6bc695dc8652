"""The official OpenAPI schema of the served kinds.

This package contains the data (two compressed files from the scripts in `generators`) and the
lookup functions in `openapi.py`. Features built on the schema, such as strict decoding, patches and
discovery, are implemented elsewhere.
"""
