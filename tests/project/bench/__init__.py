"""Benchmarks that measure how long operations take and how that time grows with size.

Each `bench_*.py` file defines `bench_*` functions that take a size and return a `Result` (see
`harness.py`). `python -m tests.project.bench [NAME…] [--full]` runs them and compares the results
with the previous run. pytest runs the same functions at a small size to keep them working.

## Other benchmarks

- `beside_release FOLDER`: Scenes, next to another checkout.
- `bench_typing`, `bench_previews`: A typed command, and a preview at each position of a slider.
- `bench_story_cost`, `bench_long_use`: Stepping through a node failure, and 700 operations in the
  workbench.
- `bench_load`, `unread_telemetry`: A load, and logs and metrics that are never read.
- `load_beside_release FOLDER`: A load on misbehaving servers, next to another checkout.
- `in_browser`: The time from a click to the updated view in JupyterLab.
- `beside_etcd`, `beside_kmock`: kubelab's speed, next to that of a real etcd and of kmock.

Running a cell again releases its old cluster.
`python -m tests.project.bench.rerun_memory challenge` compares the resident set of a kernel with
live widgets after 20 and after 200 runs of a task's cell.
"""
