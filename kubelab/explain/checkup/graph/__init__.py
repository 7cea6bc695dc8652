"""An app as boxes and arrows: who calls whom, and where the checkup's findings lie.

`record.py` defines the graph, and `builder.py` puts it together from `boxes.py`, `mentions.py` and
`marks.py`. `loads.py` compares the loads of two forks, and `text.py` is for terminals.
"""
