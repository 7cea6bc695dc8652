"""Explanations of what happened in a cluster, and why.

`narration.py` describes an event in a sentence, using the table that lies next to each component.
A story tells what follows an action as a few chapters. `readers` picks the events that matter, each
as a milestone. `chapters` groups them, `wording` puts them into words, and `endings` says what came
of the action. `story.py` keeps all of this up to date for a cluster.
Code that reads the trace belongs here, and code that draws it belongs in `views`.

This package may import the components, `network`, `api` and `sim`.

See also: `docs/architecture.md`.
"""
