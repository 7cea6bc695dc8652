"""Lesson folders, in which teachers and the course itself define questions and exercises.

A lesson folder is a practice pack with a `lesson.yaml`. `loading.py` turns that file into the
catalog's classes, with functions from `modules.py`, `scaffold.py` creates new folders, and
`handout.py` makes the copy for students.
"""
