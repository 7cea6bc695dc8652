"""Run the test suite in Pyodide, the Python that browsers use, under Node.js.

`run.mjs` is the equivalent of `python -m`. Tests of pages in a real browser are in
`tests/views/browser`.
"""
