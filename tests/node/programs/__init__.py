"""Tests for the programs that run inside containers, including the shell."""
