"""Find which of the user's changes has done a harm, by experiment and with no rule for any field.

`suspects.py` finds the last moment when the app worked, and what has changed since. `search.py`
leaves those changes out of the forks that `replay.py` plays from that moment.
"""
