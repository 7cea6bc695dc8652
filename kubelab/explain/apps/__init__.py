"""What an app uses: its disks, its configuration and its autoscaler.

## Let an action reach another app

`explain/apps/reach.py` decides which apps a story tells, so ask `story.reach.includes(subject)`
instead of comparing names. If a story misses an app, record the dependency: as a hold's `on`, in
the table of links (`api/helpers/links/table.py`) for a field that names an object, or in
`HOLD_NEEDS` (`explain/apps/dependencies.py`). `tests/explain/laws/test_reach.py` checks on the
lessons and the practice bank that a story tells nothing unrelated and misses nothing.
"""
