"""The Raft view, which shows etcd's leader, its elections and its committed entries.

`members.py` reads the members' state, and `logs.py` lines up their logs. `drawing.py` draws a row
for each member, and `view.py` puts it all together. The story is told by `explain/raft.py`.

Upstream: `etcdctl endpoint status -w table` shows each member's role, term and index.
"""
