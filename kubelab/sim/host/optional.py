"""Load optional packages, and explain why one is unavailable.

The advice always names the package itself. kubelab is not on PyPI, so pip cannot find its extras.
"""

from __future__ import annotations

import sys
from importlib import import_module

# The packages whose name on PyPI is not the name of their module.
PACKAGE_NAMES = {
    "flask_cors": "flask-cors",
    "PIL": "pillow",
    "resvg_py": "resvg-py",
    "yaml": "PyYAML",
}
_reported: set[str] = set()


def _try_import(module: str) -> tuple[str, bool]:
    """Return why a module cannot be imported, if it cannot, and whether its package is absent."""
    top = module.partition(".")[0]
    package = PACKAGE_NAMES.get(top, top)
    try:
        import_module(top)
        import_module(module)
    # A package that was built for other versions of its dependencies can raise any exception.
    except Exception as error:
        if isinstance(error, ModuleNotFoundError) and error.name == top:
            return f"{package}: run `pip install {package}`", True
        reason = f"{type(error).__name__}: {error}"
        return f"{package}, which is installed but failed to load ({reason})", False
    return "", False


def require(
    module: str, feature: str, error: type[Exception] = ImportError, instead: str = ""
) -> None:
    """Import a module that a feature needs, or raise `error` with the reason and an alternative."""
    problem, _ = _try_import(module)
    if problem:
        alternative = f". You can {instead} instead" if instead else ""
        raise error(f"{feature} needs {problem}{alternative}")


def can_import(module: str, feature: str) -> bool:
    """Return whether a module loads. If it is installed but does not, print the reason once."""
    problem, is_absent = _try_import(module)
    if problem and not is_absent and module not in _reported:
        _reported.add(module)
        sys.stderr.write(f"kubelab: {feature} needs {problem}\n")
    return not problem
