"""The multi-version store, with its transactions, watches and leases. Start with `mvcc.py`."""
