"""Practice packs: tasks, questions and incidents that are graded on a running cluster.

This package loads packs, runs their scripts in a sandbox, grades the learner's cluster and provides
the terminal interface. The notebook course (`learn/`) builds on it. Start with `items.py` (the data
model), then read `loading/scripts.py` (the script language), `playing/checks.py` (grading) and
`playing/stage.py` (a running task).

## Limits

- An archive (zip with Deflate, or tar.gz): 20 MB; 50 MB and 5,000 files when unpacked.
- An item's `files`: 50 MB, 5,000 files, 20 levels of folders.
- Items in a pack: 500.
- An item's file: 200 KB, 40 levels of nesting; 20,000 values and 400,000 characters with aliases
  expanded.
- Files read by one command: 10 MB and 2,000 reads.
- Text that `vary` adds to one file: 200,000 characters.
- `checks`, `alternatives`, `cheats`, `hints`, `files`, `apply`: 100 entries each.
- A script: 500 commands and 60,000 events (about 20 seconds).
- A command: 200 lines and 20,000 characters without its here-document; 50 uses of `$(kubectl …)`.
- Nodes: 100 in a pack, 19,000 in `Cluster(…)`.
- API servers, controller managers, schedulers: 50 each.
- A Go template: 1,000,000 steps and 50,000,000 characters.
- A JSONPath expression: 5,000,000 steps.
- A CEL expression: a cost of 1,000,000, approximately as Kubernetes counts it.
- A regular expression in `grep`, `sed`, `awk`, `crictl` or the shell: 1,000,000 backtracking steps
  per line, after which the command fails.
- A regular expression in an nginx location or an ingress route: the same, after which the route
  does not match.

Regular expressions in checks use RE2's algorithm, which takes linear time. The limits apply to each
command or expression separately, so a pack with many expensive ones can still be slow.

File names in a pack must be relative and must not contain `..`, a backslash or `:`. Symbolic links
must stay inside the pack. When an archive is unpacked, entries with invalid names are skipped and
no links are created. Control characters in a pack's text are shown as escapes.

`helm` runs for at most 60 seconds. Only the flags for namespaces, values, output and waiting are
accepted. Repositories, plugins, post-renderers, chart archives and `values.schema.json` are
refused, because they can start programs or reach other hosts.
"""
