"""How a lesson becomes a deck of slides.

`execution.py` runs the notebook in a kernel of its own. There, `recorder.py` turns views, questions
and answers into plain data, with the pictures from `frames.py`. `outline.py` then arranges the
cells as slides, which `slides.py` writes as a page and `plan.py` sums up for the teacher.
"""
