"""Record the stages that a request passes through, and what each one does to its object.

The server records the stages of your requests, of pods' requests, of creations from templates and
of refusals. A check calls `pending.progress.enter` before it can refuse, and `leave` with the
object that it has changed. Views, stories and `diagnose` read these records through
`explain/records/passages.py`.

Long values are shortened. Secrets' values are hidden, as in a container's command lines and output
(`node/runtime/secret_values.py`).
"""
