"""Project-specific lint rules. Each finding says what is not allowed and what to do instead.

A rule is a function that takes a parsed file and yields findings. `findings` runs every rule, so a
single run reports all violations. The rules catch mistakes, not deliberate evasion.
"""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.support.set_order import set_order
from tests.support.source import File, Finding, Function, called, parse

ROOT = Path(__file__).resolve().parents[2]

# Packages whose __init__ exports public names. All others contain only a docstring.
PUBLIC = {
    "generators/figures/__init__.py",
    "kubelab/__init__.py",
    "kubelab/addons/__init__.py",
    "kubelab/addons/devices/__init__.py",
    "kubelab/addons/ingress/__init__.py",
    "kubelab/addons/metrics/__init__.py",
    "kubelab/cluster/__init__.py",
    "kubelab/etcd/__init__.py",
    "kubelab/learn/diy/__init__.py",
    "kubelab/control_plane/etcd/__init__.py",
    "kubelab/views/__init__.py",
    "kubelab/learn/__init__.py",
    "kubelab/tools/serve/__init__.py",
    "kubelab/tools/standins/__init__.py",
}

# Modules for clocks, randomness, sockets, threads and front ends, and the files that may use them.
REAL_WORLD = {
    "time",
    "random",
    "uuid",
    "secrets",
    "socket",
    "socketserver",
    "threading",
    "asyncio",
    "multiprocessing",
    "concurrent",
    "IPython",
    "anywidget",
}
TOUCHES_ALL = (
    "kubelab/cli/background/",
    "kubelab/learn/grading/",
    "kubelab/cli/operator.py",
    "kubelab/tools/kubeconfig/",
    "kubelab/tools/serve/",
    "kubelab/cli/magics.py",
    "kubelab/control_plane/etcd/remote/connection.py",
    "kubelab/sim/host/reruns.py",
    "kubelab/views/",
    "kubelab/learn/predictions/page.py",
)
BY_IDENTITY = (
    "kubelab/api/regexp/backtracking.py",
    "kubelab/sim/fork.py",
    "kubelab/sim/user_code/guard.py",
    "kubelab/sim/user_code/isolation.py",
    "kubelab/sim/tree.py",
    "kubelab/api/patching/apply.py",
    "kubelab/api/helpers/podspecs.py",
    "kubelab/node/programs/pyapp/object_rules.py",
    "kubelab/node/programs/pyapp/packing.py",
    "kubelab/node/programs/pyapp/snapshot.py",
)
TOUCHES_SOME = {
    # An app's modules use these only with the simulated clock and a seeded generator.
    "kubelab/node/programs/pyapp/interpreter.py": {"random"},
    "kubelab/node/programs/pyapp/object_rules.py": {"random"},
    "kubelab/node/programs/pyapp/library/logs.py": {"time"},
    "kubelab/node/programs/pyapp/library/servers.py": {"time"},
    "kubelab/node/programs/pyapp/library/system.py": {"random", "time", "uuid"},
    # Seeds the generator that a student's code may use.
    "kubelab/sim/user_code/guard.py": {"random"},
    # Lets the copy of a student's function use that seeded generator.
    "kubelab/sim/user_code/isolation.py": {"random"},
    "kubelab/cli/builtin_kubectl.py": {"threading"},
    "kubelab/cli/ssh.py": {"threading"},
    "kubelab/cli/jupyter_config/jupyter_server_config.py": {"threading"},
    # A download has a deadline, and happens before the input that records its text.
    "kubelab/api/links.py": {"concurrent", "threading", "time"},
    "kubelab/tools/standins/sockets.py": {"threading"},
    # A fast generator that is seeded from the world.
    "kubelab/addons/load/player.py": {"random"},
    "kubelab/__init__.py": {"IPython"},
    "kubelab/learn/tasks/challenge_widget.py": {"IPython"},
    "kubelab/learn/predictions/experiments.py": {"IPython"},
    "kubelab/learn/decks/recorder.py": {"IPython"},
    "kubelab/cli/jupyter_config/startup.py": {"IPython"},
    "kubelab/learn/saved_work/binder.py": {"IPython"},
    # Asks a shell for the help of the magics.
    "generators/reference_pages.py": {"IPython"},
    # Names the states of saved work, which no simulation reads.
    "kubelab/learn/packs/results/ancestry.py": {"secrets"},
    # Waits for file locks.
    "kubelab/sim/host/storage.py": {"time"},
    "kubelab/cluster/cluster.py": {"threading"},
    "kubelab/tools/imported/server.py": {"time"},
    "kubelab/tools/imported/watcher.py": {"time", "random", "socket", "threading"},
    "kubelab/tools/imported/follower.py": {"threading", "time"},
    # Measures how long a pack's items take.
    "kubelab/learn/tasks/selftest.py": {"time"},
    # The server's threads handle the helper commands in the learner's shell.
    "kubelab/learn/tasks/real_shell.py": {"threading"},
}

# Where each third-party package may be imported. Drawing libraries must be imported inside a
# function, so that `import kubelab` stays light and works in a browser.
THIRD_PARTY = {
    "bs4": "kubelab/learn/grading/sheets.py",
    "h11": "kubelab/network/httpwire.py",
    "wsproto": "kubelab/tools/serve/",
    "yaml": "kubelab/",
    "flask": "kubelab/node/programs/pyapp/library/flask_app.py",
    "itsdangerous": "kubelab/node/programs/pyapp/library/flask_app.py",
    "werkzeug": "kubelab/node/programs/pyapp/library/flask_app.py",
    "jinja2": "kubelab/node/programs/pyapp/library/flask_app.py",
    # Optional: imported only for type checking and by `to_pandas`.
    "pandas": "kubelab/",
    "dns": "kubelab/network/dns/",
    # These are part of Pyodide, and are imported only there.
    "pyodide": "kubelab/sim/host/storage.py",
    "pyodide_js": "kubelab/sim/host/storage.py",
    "fontTools": "generators/regexp.py",
    "hatchling": "generators/",
    "jupytext": "generators/notebook_text.py",
    # The generators are not part of the installed package.
    "generators": "generators/",
    "cryptography": (
        "kubelab/tools/serve/credentials.py",
        "kubelab/control_plane/controllers/certificates/signer.py",
    ),
    "anywidget": ("kubelab/views/", "kubelab/learn/predictions/page.py"),
    "ipywidgets": ("kubelab/views/", "kubelab/learn/saved_work/work.py"),
    "traitlets": ("kubelab/views/", "kubelab/learn/predictions/page.py"),
    "sidecar": "kubelab/views/",
    "mistune": "kubelab/learn/decks/markup.py",
    "nbclient": "kubelab/learn/decks/execution.py",
    "nbformat": "kubelab/learn/decks/execution.py",
    "IPython": ("kubelab/", "generators/reference_pages.py"),
    "js": ("kubelab/api/links.py",),
}
INSIDE_FUNCTIONS = {"matplotlib", "networkx", "numpy", "PIL", "resvg_py"}

# The labs' starter code prints, and tells the student what is left to do.
STARTERS = "kubelab/learn/diy/starters/"
MAY_PRINT = ("kubelab/cli/main.py", "kubelab/cli/magics.py", STARTERS)
# A student's class may hold any Python object, which `sim/fork.py` cannot copy.
COPIES_STUDENT_STATE = "kubelab/sim/user_code/guard.py"
# An interrupted sweep's results must outlive its cluster and its exception.
KEEPS_PROCESS_STATE = ("kubelab/sim/host/colab.py", "kubelab/views/comparing/interrupted_sweep.py")

CLOCKS = {"now", "utcnow", "today"}
LEFTOVERS = re.compile(r"\b(" + "FIX" + "ME|TO" + "DO|XX" + r"X)\b")
BANNER = re.compile(r"^\s*#\s*([-=#*~_])\1{3,}")

Found = Iterator[Finding]


# File layout.


def comments(file: File) -> Found:
    """Find banner comments and to-do notes."""
    for number, line in enumerate(file.text.splitlines(), 1):
        if BANNER.match(line):
            yield file.found(number, "a banner", "write an ordinary comment, or split the file")
        if LEFTOVERS.search(line) and not file.path.startswith(STARTERS):
            yield file.found(number, "a note to come back", "do it now, or open an issue")


def packages(file: File) -> Found:
    """Check that each __init__ contains only a docstring, unless it is listed in PUBLIC."""
    if not file.path.endswith("/__init__.py") or file.is_test:
        return
    allowed: tuple[type[ast.stmt], ...] = (ast.Expr,)
    if file.path in PUBLIC:
        allowed += (ast.Import, ast.ImportFrom, ast.Assign, ast.AnnAssign, ast.FunctionDef, ast.If)
    for node in file.tree.body:
        if not isinstance(node, allowed):
            yield file.found(node, "code in a package's __init__", "move it to a module of its own")


# Isolation from the real world.


def imports(file: File) -> Found:
    """Check that only allowed files import clocks, randomness, sockets, threads or front ends."""
    if file.is_test:
        return
    for node in file.of(ast.Import, ast.ImportFrom):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif node.level == 0 and node.module:
            names = [node.module]
        else:
            continue
        # An import for type checking costs nothing at run time, like one inside a function.
        inside = any(
            isinstance(up, Function)
            or (isinstance(up, ast.If) and getattr(up.test, "id", "") == "TYPE_CHECKING")
            for up in file.above(node)
        )
        for name in names:
            yield from imported(file, node, name.partition(".")[0], inside)


def imported(file: File, node: ast.AST, top: str, inside: bool) -> Found:
    """Check a single import of the top-level package `top`."""
    free = file.path.startswith(TOUCHES_ALL) or top in TOUCHES_SOME.get(file.path, ())
    if top in REAL_WORLD and not free:
        remedy = "take time and chance from the component (`self.now`, `self.after`, `self.chance`)"
        if top not in ("time", "random", "uuid", "secrets"):
            remedy = "only " + ", ".join(TOUCHES_ALL) + " touch the real world"
        yield file.found(node, f"imports {top}", remedy)
    elif top in INSIDE_FUNCTIONS:
        if not inside:
            yield file.found(
                node, f"imports {top} at the top", "import it in the function that draws"
            )
    elif top != "kubelab" and top not in sys.stdlib_module_names:
        if not file.path.startswith(THIRD_PARTY.get(top, "(nowhere)")):
            yield file.found(node, f"imports {top} here", "do without, or keep it to its own room")


def calls(file: File) -> Found:
    """Find nondeterministic calls, expensive copies and leftover prints."""
    outside = file.path.startswith(TOUCHES_ALL)
    for node in file.of(ast.Import, ast.ImportFrom):
        if any(alias.name == "deepcopy" for alias in node.names):
            yield file.found(
                node, "imports deepcopy", "share what cannot change; `with_` copies a path"
            )
    for node in file.of(ast.Call):
        name, func = called(node), node.func
        if name == "print" and not file.path.startswith(MAY_PRINT):
            yield file.found(node, "print", "return the text, or `note` it in the event")
        elif name in ("hash", "id") and not _may_hash(file, node):
            yield file.found(
                node, f"{name}()", "differs from run to run: compare or sort by content"
            )
        elif isinstance(func, ast.Attribute):
            if func.attr in CLOCKS and _names_clock(func.value) and not outside:
                yield file.found(
                    node, f"{func.attr}()", "the only clock is the world's: `self.now`"
                )
            elif func.attr == "deepcopy" and file.path != COPIES_STUDENT_STATE:
                yield file.found(
                    node, "deepcopy", "share what cannot change; `with_` copies a path"
                )
            elif func.attr == "urandom":
                yield file.found(node, "urandom", "draw from `self.chance`")


def _may_hash(file: File, node: ast.AST) -> bool:
    """Check whether hash() and id() are allowed: in `__hash__` or in a BY_IDENTITY file."""
    if file.path in BY_IDENTITY:
        return True
    return any(isinstance(up, Function) and up.name == "__hash__" for up in file.above(node))


def _names_clock(node: ast.AST) -> bool:
    name = node.attr if isinstance(node, ast.Attribute) else getattr(node, "id", "")
    return name in ("datetime", "date")


# State that lives outside a world or cannot be copied.


def state(file: File) -> Found:
    """Check that all state belongs to a world and can be copied with it."""
    classes = {node.name for node in file.of(ast.ClassDef)} | {"cls"}
    for node in file.of(ast.Global):
        if file.path not in KEEPS_PROCESS_STATE:
            yield file.found(
                node, "a global that is rebound", "keep state in a component or the world"
            )
    for node in file.of(ast.AugAssign):
        if isinstance(node.target, ast.Attribute):
            owner = node.target.value
            if getattr(owner, "id", "") in classes or called(owner) == "type":
                yield file.found(
                    node, "a counter on a class", "count in the world or the component"
                )
    for node in file.of(ast.Call):
        if _is_count(node) and not _is_inside(file, node):
            yield file.found(
                node, "itertools.count", "a second world would get other numbers: `world.seq`"
            )
    for node in file.of(ast.Lambda):
        if _is_kept(file, node):
            yield file.found(node, "a lambda in a message or in state", "send the name of a method")


def _is_inside(file: File, node: ast.AST) -> bool:
    """Check whether a node is inside a function, and so is evaluated on each call."""
    return any(isinstance(up, (*Function, ast.Lambda)) for up in file.above(node))


def _is_count(node: ast.Call) -> bool:
    func = node.func
    if isinstance(func, ast.Attribute):
        return func.attr == "count" and getattr(func.value, "id", "") == "itertools"
    return getattr(func, "id", "") == "count"


def _is_kept(file: File, node: ast.Lambda) -> bool:
    """Check whether a lambda is passed to `send` or `after`, or stored on `self`."""
    parent = file.parents[node]
    if isinstance(parent, ast.Call) and isinstance(parent.func, ast.Attribute):
        return parent.func.attr in ("send", "after", "inject") and not file.is_test
    if isinstance(parent, ast.Assign):
        return any(isinstance(target, ast.Attribute) for target in parent.targets)
    return False


RULES: tuple[Callable[[File], Found], ...] = (
    comments,
    packages,
    imports,
    calls,
    state,
    set_order,
)
IN_TESTS = (comments,)


def findings(path: str, text: str) -> list[Finding]:
    """Run the rules on one file and return the findings."""
    try:
        file = parse(path, text)
    except SyntaxError as error:
        return [Finding(path, error.lineno or 1, f"does not parse: {error.msg}", "fix the syntax")]
    rules = IN_TESTS if file.is_test else RULES
    found = [finding for rule in rules for finding in rule(file)]
    return sorted(found, key=lambda finding: finding[:3])


def sources() -> list[str]:
    """List the files that the rules apply to."""
    paths = [p for room in ("kubelab", "generators", "tests") for p in (ROOT / room).rglob("*.py")]
    return sorted(str(p.relative_to(ROOT)) for p in paths)


def everything() -> list[Finding]:
    """Return all the findings in the repository."""
    return [f for path in sources() for f in findings(path, (ROOT / path).read_text("utf-8"))]


if __name__ == "__main__":
    print(*everything(), sep="\n")
