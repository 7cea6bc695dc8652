"""The values in two objects that have to agree, and the nearest candidate when they do not.

`table.py` lists the fields that name another object, and `nearness.py` says which words are near.
`names.py`, `labels.py` and `values.py` compare the two ends of a link, and return a `Miss`
(`record.py`). They only explain: the components' own matchers decide whether a link holds.
"""
