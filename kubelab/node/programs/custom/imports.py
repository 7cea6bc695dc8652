"""Checks the imports of a built Python app without running it.

Only the files that the image's command leads to are read, so tests and tools cause no warnings.
"""

from __future__ import annotations

import ast
import posixpath
import re
import warnings
from collections.abc import Iterable, Iterator, Sequence
from importlib.util import find_spec
from itertools import accumulate, pairwise
from typing import NamedTuple

from kubelab.node.programs.custom import packages, selection
from kubelab.node.programs.pyapp.library import catalog
from kubelab.node.programs.pyapp.tasks import STAND_IN_ADVICE
from kubelab.node.runtime.custom_images.image import CustomImage

_CATCHES_IMPORT_ERROR = re.compile(r"\b(ImportError|ModuleNotFoundError|(Base)?Exception)\b")
_LAUNCHERS = ("flask", "gunicorn", "waitress-serve")

# Queue workers often use these, and would fail only when their first job arrives.
_MISSING_REDIS_METHODS = {
    "pipeline": "send the commands one at a time",
    "pubsub": "use a list, with rpush and blpop",
}


class _Import(NamedTuple):
    """An import of a library. It is conditional if it is inside a function or a branch."""

    module: str
    place: str
    is_conditional: bool


def check_imports(image: CustomImage, installed: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the reasons why an app would fail on a real cluster, and why it will in kubelab."""
    commands = [one for one in selection.list_commands(image) if not selection.is_asgi(one)]
    app = _App(image, [word.strip("\"'") for command in commands for word in command])
    needs: dict[str, str] = {}
    problems: dict[str, str] = {}
    advice: list[str] = []
    for module, place, is_conditional in sorted(app.imports, key=lambda one: one.is_conditional):
        top = module.partition(".")[0]
        when = " if that line runs" if is_conditional else ""
        if top in packages.PROVIDERS:
            needs.setdefault(packages.PROVIDERS[top], f"{place} imports {top}{when}")
        if module not in catalog.SIMULATED and not catalog.is_real(module):
            advice = [STAND_IN_ADVICE]
            problems.setdefault(
                top,
                f"{place} imports {module}, which is not among the image's files and which kubelab "
                f"does not simulate, so the app will fail here{when}",
            )
        elif top in packages.PROVIDERS and catalog.is_real(top) and find_spec(top) is None:
            package = packages.PROVIDERS[top]
            problems[top] = f"{top} is not installed here; run `pip install {package}`"
    if any(one.module == "redis" for one in app.imports):
        for method, place in app.redis_calls.items():
            problems[method] = (
                f"{place} calls {method}(), which kubelab's Redis client lacks, so the app will "
                f"fail here if that line runs; {_MISSING_REDIS_METHODS[method]}"
            )
    for first, *rest in commands:
        name = rest[1] if rest[:1] == ["-m"] and rest[1:] else posixpath.basename(first)
        if name in _LAUNCHERS:
            needs.setdefault(packages.PROVIDERS[name], f"its command runs {name}")
    # Packages can also be installed at startup, or come from a copied virtual environment.
    settings = " ".join((*app.words, *(value for name, value in image.env if "PATH" in name)))
    has_other_source = "install" in app.words or "site-packages" in settings
    has_other_source |= "env/bin" in settings and not installed
    has_other_source |= any("site-packages/" in path for path in app.files)
    missing = [
        f"this image would fail on a real cluster, because {reason}, but the Dockerfile never "
        f"installs it. Add {package} to `pip install` or its requirements file. kubelab runs the "
        "app anyway."
        for package, reason in needs.items()
        if not has_other_source and not packages.may_include(installed, package)
    ]
    return missing, [*app.errors, *problems.values(), *advice]


class _App:
    """The libraries that are imported by the files which some words of a command name."""

    def __init__(self, image: CustomImage, words: list[str]) -> None:
        self.files, self.words = dict(image.files), words
        self.imports: list[_Import] = []
        self.errors: list[str] = []
        # The first place that calls each of the methods which the Redis client lacks.
        self.redis_calls: dict[str, str] = {}
        # The files to read, each with whether it is imported conditionally.
        self.queue = [(path, False) for path in self._find_entry_points(image)]
        visited: dict[tuple[str, bool], None] = {}
        for entry in self.queue:
            if entry not in visited:
                visited[entry] = None
                self._read_file(*entry)

    def _find_entry_points(self, image: CustomImage) -> list[str]:
        env, directory = dict(image.env), image.working_dir or "/"
        words = [part for word in self.words for part in word.split("=")]
        folders = ["", *env.get("PYTHONPATH", "").split(":")]
        targets = [word for word in words if re.fullmatch(r".+\.py|[\w./]+:[A-Za-z_].*", word)]
        for option, value in pairwise(words):
            if option in ("cd", "--chdir"):
                folders.append(value)
            elif option in ("-m", "--app", "-A", "FLASK_APP", "gunicorn") and value != "flask":
                targets += [value, f"{value}.__main__"]
        if "flask" in words and not any(word in ("--app", "-A", "FLASK_APP") for word in words):
            targets += [env["FLASK_APP"]] if "FLASK_APP" in env else ["wsgi", "app"]
        self.roots = [posixpath.join(directory, folder) for folder in folders]
        paths = []
        for target in targets:
            folder, name = posixpath.split(target.partition(":")[0].removesuffix(".py"))
            paths += self._find_files(name, [posixpath.join(root, folder) for root in self.roots])
        self.roots += map(posixpath.dirname, paths)
        return paths

    def _find_files(self, module: str, roots: Iterable[str]) -> list[str]:
        """Return the files that importing one of the app's own modules runs."""
        candidates = (
            posixpath.normpath(posixpath.join(root, stem + ending))
            for root in roots
            for stem in accumulate(module.split("."), posixpath.join)
            for ending in ("/__init__.py", ".py")
        )
        return [path for path in candidates if path in self.files]

    def _read_file(self, path: str, is_conditional: bool) -> None:
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                tree = ast.parse(self.files[path].encode("utf-8", "surrogateescape"), path)
            statements = list(_iter_imports(tree, is_conditional))
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            self.errors.append(f"{path} cannot be compiled: {error}")
            return
        for call in ast.walk(tree):
            match call:
                case ast.Call(func=ast.Attribute(attr=name)) if name in _MISSING_REDIS_METHODS:
                    self.redis_calls.setdefault(name, f"{path}:{call.lineno}")
        for node, is_nested in statements:
            roots, names = self.roots, [alias.name for alias in node.names]
            modules = names
            if isinstance(node, ast.ImportFrom):
                modules = [] if node.level else [node.module or ""]
                names = [f"{node.module or ''}.{name}".lstrip(".") for name in names]
                roots = [path + "/.." * node.level] if node.level else roots
            self.queue += [(own, is_nested) for n in names for own in self._find_files(n, roots)]
            self.imports += [
                _Import(module, f"{path}:{node.lineno}", is_nested)
                for module in modules
                if not self._is_own(module.partition(".")[0])
            ]

    def _is_own(self, name: str) -> bool:
        if catalog.is_known(name):
            return bool(self._find_files(name, self.roots))
        # The app can add any directory to `sys.path`.
        return any(f"/{name}/" in f"{path[:-3]}/" for path in self.files if path.endswith(".py"))


def _iter_imports(
    node: ast.AST, is_conditional: bool
) -> Iterator[tuple[ast.Import | ast.ImportFrom, bool]]:
    """Yield the import statements whose failure the app does not handle."""
    children = list(ast.iter_child_nodes(node))
    if isinstance(node, (ast.Import, ast.ImportFrom)):
        yield node, is_conditional
    elif isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING"):
        children = [*node.orelse]
    elif isinstance(node, (ast.Try, ast.With)):
        # A handler that raises, like the one in Django's manage.py, only rewords the failure.
        guards = (
            [*node.items]
            if isinstance(node, ast.With)
            else [h.type for h in node.handlers if not isinstance(h.body[-1], ast.Raise)]
        )
        if any(g is None or _CATCHES_IMPORT_ERROR.search(ast.unparse(g)) for g in guards):
            return
    for child in children:
        if not isinstance(child, ast.expr):
            yield from _iter_imports(child, is_conditional or not isinstance(node, ast.Module))
