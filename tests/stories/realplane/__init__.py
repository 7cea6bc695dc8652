"""Run the same stories on a real Kubernetes control plane and on kubelab, and compare them.

`python -m tests.stories.realplane [STORY …]` runs stories on kubelab and compares the results with
responses recorded from the real control plane. The tests do the same. `--live` runs both sides, and
`--record` runs the real side and saves its responses. Both options need the real binaries;
`control_plane.py` explains how to install them.

Each `stories/NAME.yaml` runs in a namespace of the same name (`$NS` in the text), and has these
keys:

- `about`: a one-sentence description.
- `steps`: a list of steps. The first key of a step names a method of `story.Story`, which documents
  the other keys. The result of every step is compared.
- `accept`: `regular expression: reason` pairs for expected differences. A pattern that no longer
  matches anything fails the test. Patterns for all stories are in `accepted.yaml`.
- `nodes: true`: compare node names, which are otherwise masked.
- `alone: true`: record the story on its own, because it changes nodes or other objects outside its
  namespace.

Stories test final states, so the `see` and `kubectl` steps wait until writes in the namespace have
stopped. The comparison ignores UIDs, times, versions, addresses, random names, status reported by
kubelets (the real control plane uses the fake ones in `kubelets.py`), and the number of writes to
an EndpointSlice.

Read `story.py` first, then `compare.py`.
"""
