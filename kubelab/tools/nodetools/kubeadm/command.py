"""Dispatch a kubeadm command line to the function that implements it.

Upstream: cmd/kubeadm/app/cmd/cmd.go.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from kubelab.api.command_line import Options
from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.node.kubeadm import packages
from kubelab.tools.nodetools.kubeadm import (
    certs,
    common,
    configuration,
    init,
    join,
    node_phases,
    reset,
    shared_certs,
    tokens,
    upgrade,
    upgrade_plan,
)
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.requests import ProgramRun, run_program

COMMANDS: dict[str, Callable[[ProgramRun, list[str]], int]] = {
    "token create": tokens.create,
    "token list": tokens.list_tokens,
    "token delete": tokens.delete,
    "token generate": tokens.generate,
    "join": join.join,
    "reset": reset.reset,
    "upgrade plan": upgrade_plan.plan,
    "upgrade apply": upgrade.apply,
    "upgrade node": upgrade.upgrade_node,
    "upgrade node phase kubelet-config": upgrade.upgrade_kubelet_config,
    "upgrade diff": upgrade_plan.diff,
    "certs check-expiration": certs.check_expiration,
    "certs renew": certs.renew,
    "certs certificate-key": shared_certs.print_key,
    "config print init-defaults": configuration.print_defaults,
    "init": init.init,
    "init phase": init.init_phase,
}


def version(run: ProgramRun, args: list[str]) -> int:
    """kubeadm version [-o short|json|yaml]"""
    options = common.parse_flags(args, "output|o=")
    release = get_installed_version(run)
    major, minor = release.removeprefix("v").split(".")[:2]
    info = {"gitVersion": release, "major": major, "minor": minor, "platform": "linux/amd64"}
    form = options.get("output")
    if form == "short":
        run.script.write(f"{release}\n")
    elif form == "json":
        run.script.write(json.dumps({"clientVersion": info}, indent=2) + "\n")
    elif form not in ("", "yaml"):
        raise build_exit_error(f"invalid output format: {form}")
    elif form:
        run.script.write(yamltext.to_yaml(freeze({"clientVersion": info})))
    else:
        numbers = f'Major:"{major}", Minor:"{minor}", GitVersion:"{release}"'
        run.script.write(f'kubeadm version: &version.Info{{{numbers}, Platform:"linux/amd64"}}\n')
    return 0


def get_installed_version(run: ProgramRun) -> str:
    """Return the installed version of kubeadm."""
    script = run.script
    return str(
        run.call_once(
            lambda: packages.get_installed_version(script.files.text(packages.DPKG), "kubeadm")
        )
    )


def _select_images(run: ProgramRun, args: list[str]) -> list[str]:
    options = common.parse_flags(args, "kubernetes-version= config=")
    fields = run.call_once(configuration.load_file, run, options).fields
    default = configuration.resolve(run, Options(), fields).version
    return node_phases.list_images(f"v{options.get('kubernetes-version', default).lstrip('v')}")


def list_images(run: ProgramRun, args: list[str]) -> int:
    """kubeadm config images list"""
    run.script.write("".join(f"{image}\n" for image in _select_images(run, args)))
    return 0


def pull_images(run: ProgramRun, args: list[str]) -> int:
    """kubeadm config images pull"""
    for image in _select_images(run, args):
        node_phases.pull_image(run, image)
        run.call_once(run.script.write, f"[config/images] Pulled {image}\n")
    return 0


COMMANDS |= {
    "version": version,
    "config images list": list_images,
    "config images pull": pull_images,
}


def kubeadm(script: Any, args: list[str]) -> Any:
    """Run `kubeadm COMMAND …`."""
    name, rest = common.KUBEADM.require_subcommand(args, COMMANDS)
    if {"-h", "--help"} & {*rest}:
        script.write(f"Usage:\n  {COMMANDS[name].__doc__}\n")
        if name.startswith("init"):
            script.write("\nPhases:\n" + "".join(f"  {phase}\n" for phase in init.PHASES))
            script.write(f"\nFlags:\n  {' '.join(init.INIT.list_accepted())}\n")
        return 0
    return run_program(script, lambda run: COMMANDS[name](run, rest))
