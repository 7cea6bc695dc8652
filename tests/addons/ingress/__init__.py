"""Tests for Ingresses, routes and their controllers."""
