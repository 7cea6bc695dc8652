"""Tests of the What if… questions."""
