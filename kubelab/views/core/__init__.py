"""The code that all views share. Nothing here knows what a particular view is about.

A `Kind` (kind.py) defines a view, and a `View` (view.py) shows it at a cursor. A drawing is a
`Picture` of keyed pieces (picture.py), built from shared shapes (diagram.py) and from facts that
cite the trace (evidence.py). widget.py sends pictures to the page, where web/view.js shows them.
"""
