"""IPython magics for working with a cluster in a notebook.

    %load_ext kubelab
    %kubectl get pods | wc -l   Run kubectl, with pipes and redirections as in a shell.
    %%kubectl apply -f -        Run kubectl with the cell as its standard input.
    %%terminal                  Type the cell into a simulated bash. See `Cluster.terminal`.
    %%terminal --experiment B --start A     The same in a new experiment. See `learn.experiment`.
    %%experiment ID             Ask a question, and step through what the cell's commands do.
    %step 10                    Handle the next ten events and describe each one.
    %run_for 30                 Advance the simulation by 30 seconds.
    %%manifest web.yaml         Write the cell to a file. Without a file name, apply it.

`%%experiment` has a cluster of its own. The other magics act on the cluster in the variable `c`.
If there is none, they use the most recently defined variable that contains a Cluster, or else
the cluster of the latest experiment.
"""

from __future__ import annotations

import html
import re
import shlex
import sys
from collections.abc import Mapping
from contextlib import nullcontext
from itertools import takewhile
from typing import Any

from kubelab.api.command_line import Syntax
from kubelab.api.objects import Obj
from kubelab.cluster.cluster import Cluster
from kubelab.learn.predictions import experiments
from kubelab.learn.workspace import course_copy, errors, latest
from kubelab.node.programs.shell.language.lexer import Lexer, ShellSyntaxError
from kubelab.sim.host import storage
from kubelab.sim.interface.tables import Printer, format_printable
from kubelab.tools.kubectl import commands, completion
from kubelab.tools.kubectl.errors import KubectlError
from kubelab.tools.kubectl.printers import output

CREATE_CLUSTER = "from kubelab import Cluster; c = Cluster(nodes=3)"
NO_CLUSTER = f"there is no cluster yet; create one with: {CREATE_CLUSTER}"
IN_TASK = (
    "the task {} has a terminal of its own, so type your command into its command line. "
    f"For a separate cluster, run: {CREATE_CLUSTER}"
)
NO_ARGUMENTS = (
    "%%kubectl needs a command on its first line, as in `%%kubectl apply -f -`, and the rest of "
    "the cell is that command's input. To run several commands, begin each line with `%kubectl`.\n"
)
TERMINAL_USAGE = (
    "%%terminal [--echo] [--pause SECONDS] [--timeout SECONDS] [--files PATH] "
    "[--experiment NAME --start NAME]"
)
# The notebook variable that keeps the shell of `%kubectl` between lines.
SHELL_VARIABLE = "_kubelab_shell"
# The notebook variable that keeps the last notice about which cluster the magics use.
NOTICE_VARIABLE = "_kubelab_notice"
# The same for the notice about an experiment or a task, which each cell gives once.
CELL_NOTICE_VARIABLE = "_kubelab_cell_notice"
NEW_CLUSTER = (
    "kubelab: the terminal now uses another cluster. In Python, that cluster is "
    "c.terminal_session.cluster.\n"
)


def find_current_cluster(variables: dict[str, Any]) -> Cluster:
    """Return the cluster that the magics act on, or raise LookupError."""
    preferred = variables.get("c")
    if isinstance(preferred, Cluster):
        return preferred
    clusters = list(_find_clusters(variables).values())
    if clusters:
        return clusters[-1]
    last: latest.Latest | None = variables.get(latest.VARIABLE)
    if last is None:
        raise LookupError(NO_CLUSTER)
    if last.cluster is None:
        raise LookupError(IN_TASK.format(last.id))
    return last.cluster


def _find_clusters(variables: dict[str, Any]) -> dict[str, Cluster]:
    return {
        name: value
        for name, value in variables.items()
        if isinstance(value, Cluster) and not name.startswith("_")
    }


def _describe_latest(last: latest.Latest, clusters: Mapping[str, Cluster]) -> str:
    """Say whether the magics use the latest experiment or task, unless that is obvious."""
    from kubelab.views.core.desk import get_desk

    if clusters:
        name = "c" if "c" in clusters else list(clusters)[-1]
        used = clusters[name]
        if used is last.cluster or used not in last.older or experiments.is_provided(used):
            return ""
        return f"this uses the cluster {name}. For {last.id}, type into its own command line."
    if last.cluster is None:
        return ""
    text = f"this uses the cluster of the experiment {last.id}."
    experiment = get_desk(last.cluster).experiment
    if experiment is None or experiment.has_given_verdict:
        return text
    if experiment.end is None:
        return f"{text} Its commands do not run until you choose an answer or press Step."
    return f"{text} To let time pass, press Step or use %run_for."


def announce_choice(variables: dict[str, Any]) -> None:
    """Say which cluster the magics use, if that is an experiment's or is not the newest."""
    clusters, last = _find_clusters(variables), variables.get(latest.VARIABLE)
    if last and (text := _describe_latest(last, clusters)):
        if variables.get(CELL_NOTICE_VARIABLE) != text:
            variables[CELL_NOTICE_VARIABLE] = text
            sys.stderr.write(f"kubelab: {text}\n")
            sys.stderr.flush()
        return
    if "c" not in clusters or experiments.is_provided(clusters["c"]):
        return
    newest = list(clusters)[-1]
    notice = f"kubelab: this uses the cluster c. To use {newest} instead, run: c = {newest}\n"
    if clusters[newest] is not clusters["c"] and variables.get(NOTICE_VARIABLE) != notice:
        variables[NOTICE_VARIABLE] = notice
        sys.stderr.write(notice)


def _find_or_explain(variables: dict[str, Any]) -> Cluster | None:
    """Return the cluster that the magics act on, or print why there is none."""
    try:
        return find_current_cluster(variables)
    except LookupError as error:
        sys.stderr.write(f"{error}\n")
        return None


def run_kubectl(
    variables: dict[str, Any], line: str, cell: str | None = None, cluster: Cluster | None = None
) -> int:
    """Run kubectl, print its output and errors without a traceback, and return its exit code."""
    cluster = _find_or_explain(variables) if cluster is None else cluster
    if cluster is None:
        return 1
    if cell and not line.strip():
        sys.stderr.write(NO_ARGUMENTS)
        return 1
    with cluster.startup.track_call(cluster):
        return _run_line(variables, cluster, line, cell or "")


def _run_line(variables: dict[str, Any], cluster: Cluster, line: str, cell: str) -> int:
    arguments = _find_plain_arguments(variables, line)
    if arguments is None:
        return _run_in_shell(variables, cluster, line, cell)
    try:
        sys.stdout.write(commands.run(cluster, arguments, cell))
    except KubectlError as error:
        sys.stdout.write(error.stdout)
        sys.stderr.write(error.stderr)
        sys.stdout.writelines(f"{note}\n" for note in error.__notes__)
        _explain_failure(line, cell, error.stderr, cluster)
        return error.code
    return 0


def _explain_failure(line: str, cell: str, error: str, cluster: Cluster) -> None:
    from kubelab.tools.terminal import remarks

    hints = remarks.name_pasted_characters(f"{line}\n{cell}")
    hints = hints or remarks.advise_on_arguments(f"kubectl {line}", error, cluster)
    sys.stderr.writelines(f"kubelab: {one}\n" for one in hints)


def _find_plain_arguments(variables: dict[str, Any], line: str) -> str | None:
    """Return a `%kubectl` line without its comment, or None if it needs a shell.

    A dollar sign is often meant for a Go template, for the kubelet (`$(NAME)`) or for the command
    after `--`. Those alone do not call for a shell, and neither do the parentheses of a JSONPath.
    """
    try:
        tokens = Lexer(line).tokenize()
    except (ShellSyntaxError, RecursionError):
        return line
    if any(token.kind != "word" and token.text not in ("(", ")", "\n") for token in tokens):
        return None
    shell = variables.get(SHELL_VARIABLE)
    for token in takewhile(lambda token: token.text != "--", tokens):
        for part in token.word:
            if part.kind in ("output", "sum", "file") and not re.fullmatch(r"\w+", part.text):
                return None
            if part.kind == "variable" and shell is not None and shell.is_set(part.text):
                return None
    return line[: tokens[-1].start + len(tokens[-1].text)] if tokens else ""


def _run_in_shell(variables: dict[str, Any], cluster: Cluster, line: str, cell: str) -> int:
    from kubelab.tools.terminal.notebook import NotebookShell

    shell = variables[SHELL_VARIABLE] = variables.get(SHELL_VARIABLE) or NotebookShell(cluster)
    if shell.cluster is not cluster:
        shell.set_cluster(cluster)
    try:
        result = shell.run_line(f"kubectl {storage.keep_windows_paths(line)}", cell)
    except (OSError, ValueError) as error:
        sys.stderr.write(f"%kubectl: {error}\n")
        return 1
    sys.stdout.write(result)
    return int(result.status)


def run_terminal(variables: dict[str, Any], line: str, cell: str | None = None) -> None:
    """Type a cell into the terminal, with options from `line`. Without a cell, type the line."""
    try:
        cluster = find_current_cluster(variables)
        syntax = Syntax("e|echo p|pause= t|timeout= f|files= x|experiment= s|start=")
        words = [] if cell is None else shlex.split(storage.keep_windows_paths(line))
        options = syntax.parse(words)
        if options.operands:
            raise ValueError(f"put the commands below the first line, which is {TERMINAL_USAGE}")
        if ("x" in options) != ("s" in options):
            raise ValueError("use --experiment NAME and --start NAME together")
        if "x" in options:
            experiments.experiment(options.get("x", ""), options.get("s", ""))
            cluster = find_current_cluster(variables)
        before = cluster.terminal_session.cluster
        pause = float(options.get("p", "1"))
        if "f" not in options:
            cluster.terminal_session.advise_on_real_files(line if cell is None else cell)
        with cluster.startup.track_call(cluster) if pause else nullcontext():
            result = cluster.terminal(
                line if cell is None else cell,
                pause=pause,
                timeout=float(options.get("t", "900")),
                echo="e" in options,
                files=options.get("f") or None,
            )
    except (LookupError, ValueError, OSError) as error:
        sys.stderr.write(f"%%terminal: {error}\n")
        return
    sys.stdout.write(result if not result or result.endswith("\n") else f"{result}\n")
    if cluster.terminal_session.cluster not in (before, cluster):
        if "x" in options:
            # After `minikube start`, the experiment goes on in the new cluster.
            experiments.experiment(options.get("x", ""), cluster.hand_over_terminal())
        else:
            sys.stdout.write(NEW_CLUSTER)
    if result.page is not None:
        from IPython.display import display

        title, source = html.escape(result.page.url), html.escape(result.page.html)
        style = "width:100%;height:260px;border:1px solid #8888;background:white"
        frame = f'<iframe sandbox="" title="{title}" srcdoc="{source}" style="{style}"></iframe>'
        data = {"text/html": frame, "text/plain": f"The page at {result.page.url}"}
        display(data, raw=True)  # type: ignore[no-untyped-call]


def step(variables: dict[str, Any], line: str) -> None:
    """Handle the next events and print a sentence for each."""
    if (cluster := _find_or_explain(variables)) is None:
        return
    text = line.strip() or "1"
    if not text.isdecimal():
        sys.stderr.write(f"%step takes a number of events, got {text!r}\n")
        return
    for event in cluster.step(int(text)):
        sys.stdout.write(f"{event.id}  {format_printable(cluster.tell(event))}\n")


def run_for(variables: dict[str, Any], line: str) -> None:
    """Advance the simulation by a number of seconds."""
    if (cluster := _find_or_explain(variables)) is None:
        return
    try:
        cluster.run(float(line))
    except ValueError as error:
        sys.stderr.write(f"%run_for takes a number of virtual seconds: {error}\n")
        return
    sys.stdout.write(f"It is {cluster.now:%Y-%m-%d %H:%M:%S} UTC in the cluster.\n")


def manifest(variables: dict[str, Any], line: str, cell: str) -> None:
    """Write the cell to the named file, or apply it if no name is given."""
    name = line.strip()
    if not name:
        run_kubectl(variables, "apply -f -", cell)
        return
    storage.write_file(name, cell)
    sys.stdout.write(f"Wrote {name}.\n")


def complete_kubectl(variables: dict[str, Any], text: str) -> list[str]:
    """Return kubectl's own completions for a `%kubectl` line."""
    try:
        cluster = find_current_cluster(variables)
    except LookupError:
        return []
    return completion.complete(cluster, text.partition("kubectl")[2].lstrip())


def show_object(obj: Obj, printer: Printer, cycle: bool) -> None:
    """Print an object as YAML, without its managed fields."""
    printer.text(output.to_yaml(output.without_managed_fields(obj)).rstrip("\n"))


def mark_extension_unloaded(_: Any = None) -> None:
    """Mark the extension as not loaded, so that rerunning `%load_ext kubelab` prints no notice."""
    from IPython import get_ipython

    if (shell := get_ipython()) is not None:
        getattr(shell.extension_manager, "loaded", set()).discard("kubelab")


def _register_completion(shell: Any) -> None:
    """Make `complete_kubectl` IPython's tab completion for `%kubectl`."""
    try:
        from IPython.core.completer import SimpleCompletion, context_matcher
    except ImportError:
        # Colab has IPython 7, which lacks this API.
        return

    @context_matcher(identifier="kubelab.kubectl")  # type: ignore[untyped-decorator]
    def match_line(context: Any) -> dict[str, Any]:
        line = context.text_until_cursor
        if not line.lstrip().startswith(("%kubectl", "%%kubectl")):
            return {"completions": []}
        words = complete_kubectl(shell.user_ns, line)
        last = line.split()[-1] if line[-1:].strip() else ""
        completions = [SimpleCompletion(text=word, type="keyword") for word in words]
        return {"completions": completions, "matched_fragment": last, "suppress": True}

    getattr(shell.Completer, "custom_matchers", []).append(match_line)


def register_magics(shell: Any) -> None:
    """Register the magics, tab completion and short error messages with an IPython shell."""
    from IPython.core.magic import (
        Magics,
        cell_magic,
        line_cell_magic,
        line_magic,
        magics_class,
        needs_local_scope,
        no_var_expand,
    )

    # A lesson has imported `challenge` by now. Other notebooks should not wait for that import.
    if "kubelab.learn.tasks.saved_notebooks" in sys.modules:
        from kubelab.learn.tasks import saved_notebooks

        saved_notebooks.adopt_or_warn()

    @magics_class
    class KubelabMagics(Magics):
        """The magics, bound to the shell's variables."""

        @needs_local_scope
        @line_cell_magic
        def kubectl(
            self, line: str, cell: str | None = None, local_ns: Mapping[str, object] | None = None
        ) -> None:
            """Run kubectl: `%kubectl get pods`. With `%%kubectl`, the cell is its input."""
            # Inside a function, `c` is the function's own variable, as it is for `c.kubectl`.
            local = (local_ns or {}).get("c")
            if not isinstance(local, Cluster) or local is shell.user_ns.get("c"):
                announce_choice(shell.user_ns)
            run_kubectl(shell.user_ns, line, cell, local if isinstance(local, Cluster) else None)

        @no_var_expand
        @line_cell_magic
        def terminal(self, line: str, cell: str | None = None) -> None:
            """Type the cell into a simulated bash, or one line: `%terminal k get pods | wc -l`."""
            announce_choice(shell.user_ns)
            run_terminal(shell.user_ns, line, cell)

        @no_var_expand
        @cell_magic
        def experiment(self, line: str, cell: str) -> object:
            """Ask a question about the cell's commands: `%%experiment scheduler/too-big`.

            - Every run starts from the question's own cluster, so you can run the cell again, in
              any order, and after a restart of the kernel.
            - The cell uses the simulated shell of the command line below it, with pipes, here
              documents and kubelab's commands. It cannot run `docker`, `minikube`, `kind`, `k3d` or
              a command that waits for the keyboard.
            - If your commands or files differ from those of the question's `then` script, the view
              runs yours, without a prediction or a verdict. You can leave out the script's waits
              (`settle` and `skip`) and its `!` marks.
            - Files are found beside the notebook. In the cell, kubectl can read up to 10 MB, and
              hidden files such as `.env` that the command or its kustomization names. Naming a
              folder does not include the hidden files in it.
            - `$leader`, `$follower1`, `$follower2` and so on are the etcd members that have those
              roles when the cell starts.
            - In a cell of plain commands, `kubectl exec web -- sh -c "echo $HOME"` leaves `$HOME`
              to the pod, as a pack script does. If the cell has a pipe, a redirection or an
              assignment, the shell expands it first.
            - A syntax error or an unknown command stops the cell before it runs. After a command
              that fails, it continues.
            - The cell's value is the view, as `learn.what_if(ID, tabs=False)` returns it.
            - The first prediction is kept with your progress, but is not graded.
            """
            from kubelab.learn.whatif.cell import open_cell

            return open_cell(line, "\n" * errors.count_leading_blank_lines() + cell)

        @line_magic
        def step(self, line: str) -> None:
            """Handle the next events and describe each one: `%step 10`. The default is one."""
            announce_choice(shell.user_ns)
            step(shell.user_ns, line)

        @line_magic
        def run_for(self, line: str) -> None:
            """Advance the simulation by a number of seconds: `%run_for 30`."""
            announce_choice(shell.user_ns)
            run_for(shell.user_ns, line)

        @cell_magic
        def manifest(self, line: str, cell: str) -> None:
            """Write the cell to a file: `%%manifest web.yaml`. Without a name, apply the cell."""
            if not line.strip():
                announce_choice(shell.user_ns)
            manifest(shell.user_ns, line, cell)

    shell.register_magics(KubelabMagics)
    _register_completion(shell)
    shell.display_formatter.formatters["text/plain"].for_type(Obj, show_object)
    errors.install_exception_handler(shell)
    experiments.follow_cells(shell)
    shell.events.register("pre_run_cell", lambda info: course_copy.warn_if_missing(info.raw_cell))
    shell.events.register("pre_run_cell", lambda _: shell.user_ns.pop(CELL_NOTICE_VARIABLE, None))
    shell.events.register("post_run_cell", mark_extension_unloaded)
