"""The What if… questions. Each folder is a pack, and `menu.py` lists them for the workbench.

## Evidence and verdicts

- A command of `evidence` may end in one `| grep PATTERN` (with `-E`, `-i`, `-A2` or `-B2`),
  `| head -3` or `| tail -3`. It may fail, and needs no `!`.
- The entry `2` shows what the second command of `then` printed. Test it with `result: 2`, because
  `shows` does not read it.
- The commands run on a fork of the cluster in the last picture.
- At 1280×720, about six lines of 110 characters are in sight, or eight of 65, counting the
  commands. At 1366×650, it is about two lines fewer. For anything longer, the student presses Show
  all.
- Step and End play the waits at the end of `then`, and the checks decide the answer after those
  waits. If `then` ends with `skip 1m` and the story lasts five minutes, the verdict waits for its
  ending, unless the answer would be different by then.
"""
