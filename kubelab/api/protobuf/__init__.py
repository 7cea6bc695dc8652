"""Kubernetes' protobuf encoding, which kubectl and other Go clients use for request bodies.

This package contains the table of field numbers, the decoder and the encoder. Request handling is
in `control_plane/apiserver/handlers/decoding.py`, and content negotiation is in
`control_plane/apiserver/handlers/response_forms.py`. Start with `wire.py`.
"""
