"""A terminal on the learner's computer, simulated without a host shell.

The terminal runs the same shell as containers do (`node/programs/shell`), but it is a client of the
cluster and not one of its components. `session.py` handles typed lines, `computer.py` wakes the
commands that wait, and the other modules provide the commands that only this computer has.

## The hosts of the shell

`node/programs/shell` is the only shell interpreter, and
`tests/tools/terminal/test_command_lines.py` runs one table of lines through all of its hosts.

- Containers and `kubectl exec`: `node/programs/shell/program.py`,
  `node/programs/shell/interactive_session.py`.
- A login to a node, and its client: `node/programs/shell/login_session.py`,
  `node/runtime/login.py`.
- The learner's computer, a practice task and `%kubectl`: `tools/terminal/session.py`,
  `learn/tasks/session.py`, `tools/terminal/notebook.py`.
- A Dockerfile's `RUN`: `node/programs/custom/run.py`.

The built-in kubectl starts at `tools/kubectl/commands.py`, and its flags are declared in
`tools/kubectl/commands.txt`. `tools/nodetools/kubectl_host.py` makes it a shell command,
and `tools/nodetools/etcdctl.py` does the same for `tools/etcdctl/`. In a browser, every command
line is `views/terminal_view/line_editor.js`, and every editor is
`views/terminal_view/file_editor.js`, whose errors come from `tools/terminal/manifest_errors.py` and
their remedies from `tools/terminal/advice/`. `views/terminal_view/draft_editor.js` keeps its text
until `views/core/widgets/editing.py` confirms the save, and `views/core/web/kernel.js` reports a
lost or silent kernel.

## Limits

- In a script, a command that never ends, such as `kubectl get -w`, `logs -f`, `watch` or `while
  true`, gets a Ctrl-C after 30 simulated seconds, and the script continues. Any other command gets
  one if it runs for more than 900 seconds (`timeout=`) or waits more than 5,000 times.
- A command is stopped if a loop runs 200,000 shell instructions without waiting, or a string grows
  beyond 10 million characters.
- A script or a paste of more than 1 million characters is refused. Output of that length is cut to
  its end.
- If the files exceed 50 MB or 5,000 entries, the command line stops with "No space left on device".
- Only manifests can be downloaded. For anything else, the command says what to use instead.
- To edit an object in a script, write `KUBE_EDITOR="sed -i …" kubectl edit`.
- `ssh NODE COMMAND` reads the keyboard only with `-t`. On a node, kubectl has no `-w`, `attach`,
  `port-forward`, `edit`, `-k` or downloads, and kubeadm needs `-y` or `-f` instead of a typed
  confirmation.
"""
