"""The table of commands that a node provides in addition to the basic shell commands.

Upstream: the programs that a node's packages install.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.nodetools import apt, crictl, etcdctl, kubectl, login_commands, openssl, ssh, systemd
from kubelab.nodetools.kubeadm import command as kubeadm
from kubelab.runtime.host_shell import Command
from kubelab.runtime.shell import commands

ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")


def sudo(script: Any, args: list[str]) -> Any:
    """Run the command in `sudo [-u USER] [NAME=VALUE] COMMAND …`. The user is already root."""
    words = [*args]
    while words and (words[0].startswith("-") or ASSIGNMENT.match(words[0])):
        del words[: 2 if words[0] in ("-u", "-g") else 1]
    if not words and args in (["-i"], ["-s"]):
        return login_commands.su(script, ["-"] * (args == ["-i"]))
    return commands.run_command(script, words) if words else 0


def pager(script: Any, args: list[str]) -> Any:
    """Implement `less` and `more` by printing everything, because there is no terminal."""
    return commands.run_command(script, ["cat", *args])


def do_nothing(script: Any, args: list[str]) -> int:
    """Succeed without doing anything. A simulated node has no swap and needs no kernel modules."""
    return 0


COMMANDS: dict[str, Command] = {
    **apt.COMMANDS,
    "systemctl": systemd.systemctl,
    "journalctl": systemd.journalctl,
    "ps": systemd.ps,
    "crictl": crictl.crictl,
    "openssl": openssl.openssl,
    "etcdctl": etcdctl.etcdctl,
    "etcdutl": etcdctl.etcdutl,
    "kubeadm": kubeadm.kubeadm,
    "kubectl": kubectl.kubectl,
    "k": kubectl.kubectl,
    "ssh": ssh.ssh,
    "sudo": sudo,
    "less": pager,
    "more": pager,
    "swapoff": do_nothing,
    "modprobe": do_nothing,
    **login_commands.COMMANDS,
}
