"""Tests for etcd. Read `test_mvcc.py` first."""
