"""The etcd view, which shows who wrote what to the store, and whom each write woke.

`core/inspection/etcd_journal.py` indexes the events that concern the store, `subjects` chooses a
layout, and `model` builds its frame. `history` arranges the writes by key, `columns` in the order
of their causes, and `chains` chooses the arrows. `drawing` draws them, and `panel` draws the
current one. `browsing` keeps what the user has opened.

Upstream: `etcdctl get --prefix /registry` and `etcdctl watch` show the same keys.
"""
