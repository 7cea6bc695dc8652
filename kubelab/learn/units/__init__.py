"""The units of the course: one package of questions and exercises for each notebook.

The lessons themselves are in the notebooks. Each package has a `lesson.yaml`, which names the
Python functions that compute the answers and check the solutions. Start with `nb07_filtering`.

See also: `kubelab/RECIPES.md`.
"""
