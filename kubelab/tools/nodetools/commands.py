"""The table of commands that a node provides in addition to the basic shell commands.

Upstream: the programs that a node's packages install.
"""

from __future__ import annotations

import re
from functools import partial
from typing import Any

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.node.programs.shell import dispatch
from kubelab.node.programs.shell.commands import processes
from kubelab.node.runtime.host_shell import Command
from kubelab.tools.nodetools import (
    apt,
    crictl,
    etcdctl,
    kubectl,
    login_commands,
    shared_commands,
    ssh,
    systemd,
)
from kubelab.tools.nodetools.kubeadm import command as kubeadm

ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")
# The programs that a real node usually has, but that kubelab refuses.
REFUSED_PROGRAMS = (
    "add-apt-repository apt-key containerd ctr gpg hostnamectl lsb_release lsblk lscpu modinfo "
    "resolvectl runc swapon tcpdump timedatectl ufw"
)


def sudo(script: Any, args: list[str]) -> Any:
    """Run the command in `sudo [-u USER] [NAME=VALUE] COMMAND …`. The user is already root."""
    options = shared_commands.SUDO.parse(args)
    options.get_choice("u", ("root",))
    words = options.operands
    if not words and options.has("i", "s"):
        return login_commands.su(script, ["-"] * ("i" in options))
    if words and ASSIGNMENT.match(words[0]):
        return dispatch.splice_command(script, ["env", *words])
    return script.run_command(words) if words else 0


def do_nothing(script: Any, args: list[str]) -> int:
    """Succeed without doing anything. A simulated node has no swap and needs no kernel modules."""
    Syntax(harmless="a|all v|verbose q|quiet").parse(args)
    return 0


def refuse_program(script: object, args: list[str]) -> int:
    what = f"this program, including `{args[0]}`," if args else "this program"
    raise NotSimulated(what, "The node is already set up to run Kubernetes.")


COMMANDS: dict[str, Command] = {
    **dict.fromkeys(REFUSED_PROGRAMS.split(), refuse_program),
    **apt.COMMANDS,
    **shared_commands.COMMANDS,
    "systemctl": systemd.systemctl,
    "journalctl": systemd.journalctl,
    "ps": systemd.ps,
    "service": systemd.service,
    "pgrep": partial(processes.pgrep, table=systemd.NodeProcesses()),
    "pidof": partial(processes.pidof, table=systemd.NodeProcesses()),
    "kill": partial(processes.kill, table=systemd.NodeProcesses()),
    "pkill": partial(processes.pkill, table=systemd.NodeProcesses()),
    "killall": partial(processes.killall, table=systemd.NodeProcesses()),
    "crictl": crictl.crictl,
    "etcdctl": etcdctl.etcdctl,
    "kubeadm": kubeadm.kubeadm,
    "kubectl": kubectl.kubectl,
    "k": kubectl.kubectl,
    "ssh": ssh.ssh,
    "sudo": sudo,
    "swapoff": do_nothing,
    "modprobe": do_nothing,
    **login_commands.COMMANDS,
}
