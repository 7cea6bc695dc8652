"""Start the learner's own shell with the practice commands and cluster, leaving no traces.

The practice settings are applied after the shell's usual startup files, which could otherwise point
kubectl at another cluster or override PATH. Commands go to a temporary copy of the learner's
history.
"""

from __future__ import annotations

import os
import shlex
import sys
from pathlib import Path

from kubelab.sim.host.loopback import BYPASS_PROXY, NO_PROXY, build_no_proxy

BASH = """\
[ -f ~/.bashrc ] && . ~/.bashrc
{exports}
[ -f "${{HISTFILE:-$HOME/.bash_history}}" ] && cp "${{HISTFILE:-$HOME/.bash_history}}" {history}
HISTFILE={history}
"""
ZSH = """\
ZDOTDIR={home}
[ -f "$ZDOTDIR/.zshrc" ] && . "$ZDOTDIR/.zshrc"
{exports}
[ -f "${{HISTFILE:-$ZDOTDIR/.zsh_history}}" ] && cp "${{HISTFILE:-$ZDOTDIR/.zsh_history}}" {history}
HISTFILE={history}
"""


def build_kubelab_command() -> list[str]:
    """Return a command line that runs kubelab without importing from the working directory.

    `python -m kubelab` would import any Python file that a pack has placed there.
    """
    root = str(Path(__file__).resolve().parents[3])
    program = (
        "import sys; sys.path[:] = filter(None, sys.path); "
        f"sys.path[:0] = [] if {root!r} in sys.path else [{root!r}]; "
        "from kubelab.cli.main import main; sys.exit(main())"
    )
    return [sys.executable, "-c", program]


def prepare_shell_command(
    folder: Path, settings: dict[str, str]
) -> tuple[list[str], dict[str, str]]:
    """Return the shell's command line and environment, writing startup files to `folder`."""
    shell = os.environ.get("SHELL") or "/bin/sh"
    environment = {**os.environ, **settings, "no_proxy": build_no_proxy(os.environ)}
    exports = "\n".join(f"export {name}={shlex.quote(text)}" for name, text in settings.items())
    # A startup file may have replaced `no_proxy`.
    exports += "\n" + BYPASS_PROXY.format(hosts=NO_PROXY)
    fields = {"exports": exports, "history": shlex.quote(str(folder / "history"))}
    name = Path(shell).name
    if name == "bash":
        (folder / "bashrc").write_text(BASH.format(**fields), "utf-8")
        return [shell, "--rcfile", str(folder / "bashrc")], environment
    if name == "zsh":
        home = os.environ.get("ZDOTDIR") or str(Path.home())
        rc = ZSH.format(home=shlex.quote(home), **fields)
        (folder / ".zshrc").write_text(rc, "utf-8")
        return [shell], {**environment, "ZDOTDIR": str(folder)}
    if name == "fish":
        sets = "; ".join(f"set -gx {key} {_quote_for_fish(text)}" for key, text in settings.items())
        return [shell, "--private", "-C", sets], environment
    # Other shells read the file named by ENV.
    before = os.environ.get("ENV", "")
    first = f'[ -f "{before}" ] && . "{before}"\n' if before else ""
    (folder / "shrc").write_text(f"{first}{exports}\n", "utf-8")
    return [shell], {**environment, "ENV": str(folder / "shrc")}


def _quote_for_fish(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace("'", "\\'")
    return f"'{escaped}'"
