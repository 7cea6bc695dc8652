"""The etcd view, which shows who wrote what to the store, and whom each write woke.

`core/inspection/etcd_journal.py` indexes the events that concern the store, and `model` builds a
frame from it. `history` arranges the writes by key and writer, `drawing` draws them, and `panel`
draws the current one. `browsing` keeps what the user has opened, and `view` puts it all together.

Upstream: `etcdctl get --prefix /registry` and `etcdctl watch` show the same keys.
"""
