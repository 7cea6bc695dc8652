"""Tests of the terminal that needs no host shell."""
