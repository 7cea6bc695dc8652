"""The API server view, which steps one request through the stages that the server has recorded.

- choice.py: the request that a cell or a command is about.
- frame.py and model.py: its steps, each with a caption, a note for its row and a panel of evidence.
- access.py, stages.py, refusals.py and responses.py: the words and the evidence of each step.
- marks.py and manifest.py: who changed which field, and the object as YAML with those marks.
- drawing.py and panel.py: the picture.
"""
