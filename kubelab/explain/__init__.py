"""Explanations of what happened in a cluster, and why.

`narration.py` describes an event in a sentence, using the table that lies next to each component.
A story tells what follows an action as a few chapters. `readers` picks the events that matter, each
as a milestone. `chapters` groups them, `wording` puts them into words, and `endings` says what came
of the action. `story.py` keeps all of this up to date for a cluster.
Code that reads the trace belongs here, and code that draws it belongs in `views`.

This package may import the components, `network`, `api` and `sim`.

## From an event to a picture

This is how the creation of a Deployment's three pods is told.

- Record (`sim/records/reasons.py`): The controller calls `decide("create-pods", count=3)`, and each
  write to etcd carries that decision. A component that waits calls `hold`.
- Story (`explain/story.py`, `explain/apps/reach.py`): Your action begins a story, which reads each
  later event once. It leaves out the apps that the action has not reached.
- Milestone (`explain/readers/milestone_reader.py`, `explain/readers/milestones.py`): Comparing a
  pod's versions gives a milestone of the kind `CREATED`, with its subject, actor, cause and values.
  Most events give none.
- Chapter (`explain/chapters/grouping.py`, `explain/chapters/outline.py`): The three milestones have
  the same kind and actor, so they share a chapter, which follows the chapter of their cause.
  `explain/chapters/shortening.py` decides what a long story leaves out.
- Ending (`explain/lookahead.py`, `explain/endings/record.py`): When nothing is left to wait for,
  and a fork shows no news for two minutes, a record says what became of the change, what it caused,
  what clients notice and what was wrong before.
- Words (`explain/readers/milestone_kinds.py`, `api/client/reasons.py`,
  `explain/wording/titles.py`): The kind's row gives the title, "The ReplicaSet controller creates 3
  new pods of web". The decision's row gives the reason.
- Cut (`explain/cut.py`): The scheduler binds the first pod before the last one exists. The
  chapter's cut leaves out the writes that later chapters tell.
- Picture (`views/core/stepping/position.py`, `views/core/kind.py`): All views share one position:
  the story, the chapter, its cut and its subject. Each builds a frame of data there, and draws it.
"""
