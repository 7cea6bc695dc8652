"""Tests for requests, informers, work queues and the controller loop."""
