"""The architecture map: every component and link in a fixed place, with live messages.

`steps.py` chooses the events to stop at and the messages that belong to each. `frame.py` collects
what there is to see. It compares that with the start of the story (`story_state.py`) to get etcd's
cards (`cards.py`), the pods' marks (`pod_marks.py`) and what stands in the way (`obstacles.py`).
`layout.py` assigns places and routes, and `drawing.py` draws the parts.
"""
