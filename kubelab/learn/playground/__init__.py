"""The Python side of the site's playground, which `kubelab grade` also uses to replay links.

`worker.py` handles the messages of any page with a live cluster, and `session.py` adds the
terminal, practice tasks and links.

## Files and exams

The browser keeps each task's files, so they are there when you open the task again, even after a
reload or Reset. If you edit the same task in a second tab or from a link, the files that this
replaces become earlier versions under My files. Up to 100,000 characters of earlier versions are
kept for each task.

A timed exam chooses tasks by domain weight, unsolved first. Its tasks share one shell, but each has
its own files. It cannot be shared. Its clock keeps running while you are away. It asks before it
restarts a task or finishes early.

The browser keeps a pack for the next visit. A link that a learner copies during one of its tasks
names the pack, and includes its URL if it was opened from one.

## The page

- Time: It runs at normal speed. Stepping, or a control in any tab but Map and Traffic, pauses it
  until your next command. It also stops while the browser tab is hidden, and after 30 minutes
  without input.
- Visits: The browser keeps your work on the sandbox, on each task, exam and link, and in each tab
  as a separate visit, without forks and questions. Visits lists them, and Reset deletes the open
  one. They have room for two million characters, and only you delete one.
- Undo: Returns to the moment before the last control. It stops running commands, but keeps your
  files.
- Save: Downloads a cluster file that includes your home directory.
- Preview: The frame is sandboxed, so scripts, forms and links do not work.
- Embedding: The page sets `<html data-kubelab="live">` when it is ready. Its panes stand side by
  side from a width of 1,260 pixels.
"""
