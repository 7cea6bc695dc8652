"""The Raft algorithm and its log. Start with `raft.py`."""
