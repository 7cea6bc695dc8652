"""The workbench, which `c.show()` opens: the map, with the other views as tabs.

`view.py` switches between the views that `tabs.py` opens. For the Why tab, `answers.py` chooses the
view that explains the selection, and `reasons.py` shows the history of a node or component.
"""
