"""Find the broken link behind a failure: two values that should agree and do not.

`walk.py` starts from a `Problem`, and `requests.py` and `access.py` from a request that has failed.
All three use the comparisons in `api/helpers/links`, and return its `Miss`. `wording.py` puts that
into a sentence, and `mends.py` into commands. Endings, views and `diagnose` only read these.

Nothing is looked for without a failure, because working apps have dangling references too. A task,
an incident or an exam gets no miss.

## Add a link

For a field that names another object, add a row to `api/helpers/links/table.py`. If its failure has
a new reason, add that to `NAMED_KINDS` in `walk.py`. Then use the field in one of the apps in
`tests/explain/links/apps`, whose law makes every kind of slip in it.
"""
