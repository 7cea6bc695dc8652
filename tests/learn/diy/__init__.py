"""Tests of the build-your-own labs."""
