"""The commands that both a node and the learner's computer have.

They have their own table, so that opening the terminal does not load kubeadm, apt and systemd.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.command_line import Syntax
from kubelab.node.runtime.host_shell import Command
from kubelab.tools.nodetools import etcdutl, openssl

SUDO = Syntax(harmless="u|user= g|group= E preserve-env=? H i|login s|shell n k v", stops_after=1)
PAGER = Syntax("N|LINE-NUMBERS", harmless="R r S F X i e E c")


def pager(script: Any, args: list[str]) -> Any:
    """Implement `less` and `more` by printing everything, because there is no terminal."""
    options = PAGER.parse(args)
    return script.run_command(["cat", *["-n"] * ("N" in options), "--", *options.operands])


COMMANDS: dict[str, Command] = {
    "etcdutl": etcdutl.etcdutl,
    "less": pager,
    "more": pager,
    "openssl": openssl.openssl,
}
