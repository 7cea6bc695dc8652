"""`kubelab grade`: grade a class's hand-ins by running the checks again.

`assignment.py` lists what is graded. `submissions.py` collects the files, `students.py` matches
them to the roster, and `handins.py` decides how to grade them. `process.py` runs every hand-in in a
separate process with limits, where `worker.py` grades it. `results.py` combines the marks, and
`reports.py`, `gradebook.py` and `feedback.py` write them out.

A zero means that an answer is wrong or missing. Whatever cannot be read or judged is flagged.
"""
