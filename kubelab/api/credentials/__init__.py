"""Certificates, tokens and kubeconfigs."""
