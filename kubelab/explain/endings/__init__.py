"""The answer that ends a story.

`record.py` defines it, and `builder.py` puts it together from `change.py`, `effects.py` and
`clients.py`. Only `wording.py` and its table, `texts.py`, turn it into sentences.

See also: `docs/reference/limits.md`.
"""
