"""The code that all views share. It imports no particular view.

A `Kind` (kind.py) defines a view, and a `View` (view.py) shows it at a cursor. A drawing is a
`Picture` of keyed pieces (picture.py), built from shared shapes (diagram.py) and from facts that
cite the trace (evidence.py). widget.py sends pictures to the page, where web/view.js shows them.

The one exception is the Side by side button of a fork, which opens `futures_view` on first use.
"""
