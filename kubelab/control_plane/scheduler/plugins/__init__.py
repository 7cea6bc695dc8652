"""The built-in scheduler plugins, one per module, each with its rule, formula and messages.

A plugin evaluates one pod against one node. `../framework/profile.py` defines the plugins' order
and weights, and `../schedule_one.py` combines their results into a decision. Start with
`nodeunschedulable.py`, which is the simplest, then read `noderesourcesfit.py`.

## Add a scheduler plugin

1. In `control_plane/scheduler/plugins/`, follow `imagelocality.py` for a score or `nodename.py` for
   a filter. A filter lists in `events` the changes that could make a rejected pod schedulable.
   Leave out `local_filter` and `local_score`: pods with equal keys share cached results.
2. Add the class and its weight to `DEFAULT_PLUGINS` in
   `control_plane/scheduler/framework/profile.py`, and update the tests in
   `tests/control_plane/scheduler` that assume the default plugins.
3. Stories and the scheduler view now name the plugin. To explain a score too, add it to the tables
   below, and its term to `notebooks/glossary.md`.

- `PREFERENCES` in `explain/wording/scheduling.py`: What it prefers.
- `PLUGINS` in `views/scheduler_view/table.py`: The label and color of its bar.
- `RAW_MEANINGS`, `FORMULAS` in `views/scheduler_view/arithmetic.py`: Its raw score's meaning and
  arithmetic.
- `SCORE_FACTORS` in `control_plane/scheduler/whatif/factors.py`: The facts behind its lead, which
  `explain/scheduling` puts into words.
"""
