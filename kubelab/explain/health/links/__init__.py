"""Find the broken link behind a failure: two values that should agree and do not.

`walk.py` starts from a `Problem`, and `requests.py` and `access.py` from a request that has failed.
All three use the comparisons in `api/helpers/links`, and return its `Miss`. `wording.py` puts that
into a sentence, and `mends.py` into commands. Endings, views and `diagnose` only read these.

Nothing is looked for without a failure, because working apps have dangling references too. A task,
an incident or an exam gets no miss.

See also: `kubelab/RECIPES.md`.
"""
