"""Move the views of a cluster through its history.

- position.py: where the user is. All views of a cluster share it.
- player.py: Step, Back and the other moves of one view.
- moves.py and steppers.py: where each button leads, for each type of view.
- tour.py and episodes.py: the steps of an output with several subjects, and how they are folded.
- detour.py: the stages of one component's work, from which the user returns to the map.
- by_stop.py, by_stage.py and by_story.py: the next and the previous step, for each size of step.
- search.py: runs the cluster until there is something new to show.
- playback.py: runs the clock between steps.

See also: `docs/architecture.md`.
"""
