"""The answer keys and nbgrader assignments that `python -m kubelab.learn` writes for teachers."""
