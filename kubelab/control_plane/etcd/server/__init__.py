"""An etcd member, which serves clients and talks to its peers. Start with `member.py`."""
