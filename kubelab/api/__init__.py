"""API objects, the rules that several components share, and the client library.

Objects are immutable JSON trees (`objects.py`, which is the place to start). Next to them are the
table of kinds, the OpenAPI schema, quantities, selectors, patches, manifests and API errors.
`client` has what client-go has: requests, informers, work queues and leader election.

This package may import only `sim`.
"""
