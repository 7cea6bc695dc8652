"""List every module path that a release reached through an alias, from the Git history.

    python -m tests.compat.record_paths

This rewrites `aliased_paths.txt`, without the paths whose module has since been deleted. It also
prints the rows that `moved_modules.json` lacks. Add each new release to `RELEASES`.
"""

import ast
import json
import subprocess
from collections import defaultdict
from pathlib import Path

from kubelab._compat import table
from tests.support.tidy import ROOT

RECORD = Path(__file__).with_name("aliased_paths.txt")
TABLE, PYTHON_TABLE = "kubelab/_compat/moved_modules.json", "kubelab/_compat/table.py"
# The releases that had aliases, with the file that defined them.
RELEASES = {
    "b8b38ae": "kubelab/former.py",
    "9db6b6d": PYTHON_TABLE,
    "c517777": PYTHON_TABLE,
    "bc6837a": TABLE,
    "47a4464": TABLE,
    "d0e8e25": TABLE,
    "2aaac4d": TABLE,
    "d3f7de2": TABLE,
    "2db9b8f": TABLE,
    "ab7a3c9": TABLE,
    "52a03f7": TABLE,
    "e4e5a75": TABLE,
}
FOLDERS = ("kubelab", "generators")
# 0.10.0 pointed these paths of a deleted module at one that has none of its functions.
DELETED = {"kubelab.views.core.stepping.plain", "kubelab.views.stage.stepping.plain"}


def run_git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=ROOT, encoding="utf-8")


def name_module(file):
    return file.removesuffix(".py").replace("/", ".").removesuffix(".__init__")


def list_modules(revision):
    files = run_git("ls-tree", "-r", "--name-only", revision, *FOLDERS).splitlines()
    return {name_module(file) for file in files if file.endswith(".py")}


def read_aliases(release):
    text = run_git("show", f"{release}:{RELEASES[release]}")
    if RELEASES[release] == TABLE:
        return json.loads(text)
    (value,) = [
        statement.value
        for statement in ast.parse(text).body
        if isinstance(statement, (ast.Assign, ast.AnnAssign))
        and ast.unparse(statement).startswith("MOVED")
    ]
    return eval(ast.unparse(value))


def resolve(path, aliases):
    """Apply a table of aliases, as the import hook does."""
    parent, _, child = path.rpartition(".")
    if path in aliases or not parent:
        return aliases.get(path, path)
    path = f"{resolve(parent, aliases)}.{child}"
    return aliases.get(path, path)


def find_targets(release):
    """Return the module that each aliased path gave in a release."""
    aliases, modules = read_aliases(release), list_modules(release)
    children = defaultdict(set)
    for path in modules | aliases.keys():
        parent, _, child = path.rpartition(".")
        children[parent].add(child)
    targets, pending = {}, list(aliases)
    while pending:
        path = pending.pop()
        if path not in targets and (target := resolve(path, aliases)) in modules:
            targets[path] = target
            pending += [f"{path}.{child}" for child in children[target]]
    return targets


def follow_renames(release):
    """Return the current name of each module of a release that Git can follow until today."""
    origins = {module: module for module in list_modules(release)}
    options = ["--reverse", "--format=", "--name-status", "--diff-filter=R", "--find-renames=40%"]
    for line in run_git("log", *options, f"{release}..HEAD", "--", *FOLDERS).splitlines():
        _, old, new = map(name_module, line.split("\t"))
        if old in origins:
            origins[new] = origins.pop(old)
    current = list_modules("HEAD")
    return {origin: module for module, origin in origins.items() if module in current}


def main():
    current, packages, missing = list_modules("HEAD"), defaultdict(set), {}
    for release in RELEASES:
        renames = follow_renames(release)
        for path, target in find_targets(release).items():
            if resolve(path, table.MOVED) not in current:
                if target not in renames or path in DELETED:
                    continue
                missing[path] = renames[target]
            parent, _, child = path.rpartition(".")
            packages[parent].add(child)
    rows = [f"{parent}: {' '.join(sorted(packages[parent]))}\n" for parent in sorted(packages)]
    RECORD.write_text("".join(rows), "utf-8", newline="\n")
    if missing:
        print(f"Add these rows to {TABLE}:", json.dumps(missing, indent=2, sort_keys=True))


if __name__ == "__main__":
    main()
