"""Move the views of a cluster through its history.

- position.py: where the user is. All views of a cluster share it.
- player.py: Step, Back and the other moves of one view.
- stops.py, stages.py and story.py: what the next and the previous step are, for each size of step.
- search.py: runs the cluster until there is something new to show.
- playback.py: runs the clock between steps.
"""
