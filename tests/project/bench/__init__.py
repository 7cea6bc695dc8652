"""Benchmarks that measure how long operations take and how that time grows with size.

Each `bench_*.py` file defines `bench_*` functions that take a size and return a `Result` (see
`harness.py`). `python -m tests.project.bench [NAME…] [--full]` runs them and compares the results
with the previous run. pytest runs the same functions at a small size to keep them working.

See also: `tests/README.md`.
"""
