"""Tests for the programs on the learner's computer, such as kubectl and the terminal."""
