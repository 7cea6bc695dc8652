"""The controllers for certificate signing requests and bootstrap tokens."""
