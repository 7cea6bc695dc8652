"""The etcd view, which shows what changed in the store and which watchers that wakes.

`core/etcd_journal.py` indexes the events that concern the store. `model` builds a frame from it,
with help from `story_keys`, `writes`, `fields`, `watchers`, `leases` and `ownership`. `drawing`
draws keys by revisions, `panel` draws a `yaml_diff`, and `view` puts it all together.

Upstream: `etcdctl get --prefix /registry` and `etcdctl watch` show the same keys.
"""
