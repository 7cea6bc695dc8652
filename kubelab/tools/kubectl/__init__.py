"""A built-in kubectl, used by `Cluster.apply` and wherever the real one cannot run.

This package implements kubectl's client-side logic, such as reading manifests, three-way merging
and printing. It accesses the cluster only through API requests. Start with `commands.py`.

## Add a kubectl flag or subcommand

`help.txt` lists the flags that have no effect after `ignored:`, and those that are refused after
`unsimulated:`. As an example, look for `current-replicas` in the first three files below.

1. Declare the flag on its command's line of flags in `tools/kubectl/commands.txt`, unless it is
   already there, as an ignored one is. A word in capitals stands for one of the `GROUPS` in
   `tools/kubectl/options.py`. Write `name` for a boolean, `name=` for a string or `name=#` for an
   integer. The docstring of `tools/kubectl/flags.py` has the other types.
2. Explain it in the command's section of `tools/kubectl/help.txt`, as `--name: A sentence.` A
   command inherits the explanations of its parent and of `[shared flags]`. If the flag was ignored,
   remove it from that list.
3. Read it in the command's module, such as `tools/kubectl/cmd/scale.py`, with
   `session.flags.on("name")`, `get_string` or `get_int`. Copy the real kubectl's messages exactly.
4. Add a test to `tests/tools/kubectl/test_stories.py`, whose fixture `cluster` has two nodes. `run`
   returns a command's output, and `execute` its exit code, stdout and stderr. Run
   `pytest tests/tools/kubectl`, because that file is not in the default tier. To compare with the
   real kubectl, follow the docstring of `tests/tools/kubectl/test_real_kubectl.py`.

A subcommand also needs an entry in `commands.txt`, and a section with an example in `help.txt`. Its
parent's module, such as `tools/kubectl/cmd/rollout.py`, calls it. List a top-level command in
`VERBS` (`tools/kubectl/commands.py`) and in `COMMAND_GROUPS` (`tools/kubectl/help.py`).

## Limits

- In `c.kubectl` and `%kubectl`, `run -it` closes the input immediately, and detaches after ten
  minutes of virtual time.
- They share the terminal's kubeconfig and current context, and keep edits to a `--kubeconfig` file
  in memory, where `c.save` does not store them. In checks, they are the administrator unless a flag
  names a user.
- `-v=6` prints a command's requests, except the watches with which it waits and any watch of a
  remote server. Higher levels add no headers or bodies.
- If only a RoleBinding grants a cluster-scoped resource such as nodes, the real `kubectl auth
  can-i` says yes although the request would fail. kubelab says no.
- Files are parsed as kubectl 1.37 parses them. kubelab rejects files larger than 10 MB, nesting
  deeper than 200 levels, and regular expressions that compile to more than 20,000 instructions.
"""
