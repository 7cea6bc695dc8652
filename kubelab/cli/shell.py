"""`kubelab shell`: the learner's own shell, set up so that lab sheets run on simulated clusters.

Only the environment of that shell changes. A folder at the front of PATH holds the stand-ins, one
at its end holds substitutes for kubectl and Helm in case they are not installed, and KUBECONFIG
names a file that contains only simulated clusters. The learner's startup files run first, so they
cannot undo any of this.
"""

from __future__ import annotations

import argparse
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from kubelab.cli.background.home import Home, build_python_command
from kubelab.sim.host import storage
from kubelab.sim.host.loopback import BYPASS_PROXY, NO_PROXY, build_no_proxy
from kubelab.tools.kubeconfig.home_folder import HOME_VARIABLE

STANDINS = ("minikube", "kind", "k3d", "docker")
# These would point the stand-ins at what the real programs use.
UNSET_VARIABLES = ("MINIKUBE_ACTIVE_DOCKERD", "MINIKUBE_PROFILE", "KIND_CLUSTER_NAME")
# Runs the program that a script of the same name hides. It searches only the rest of PATH, because
# nested shells may have one such script each.
RUN_REAL = """\
IFS=: real=
for folder in $PATH; do
  if [ "$folder/{name}" -ef "$0" ]; then real=
  elif [ -z "$real" ] && [ -x "$folder/{name}" ]; then real=$folder/{name}
  fi
done
[ -z "$real" ] || exec "$real" "$@"
echo '{name}: command not found' >&2
exit 127
"""
WELCOME = (
    "This is kubelab shell: minikube, kind, k3d and docker are simulated, and kubectl sees only "
    "simulated clusters.\nType `exit` to leave. The clusters keep running until `kubelab stop`.\n"
)
NO_HELM = """\
echo 'kubelab: Helm is not installed, and kubelab does not simulate it.' >&2
echo 'Install it from https://helm.sh/docs/intro/install/ and run the command again.' >&2
exit 127
"""
# sudo resets PATH and KUBECONFIG, so `sudo docker` would start the real program.
SUDO = """\
count=0
for word do
  case $word in
    -E | -H | -n | --preserve-env | --) count=$((count + 1)) ;;
    {programs}) shift $count; exec "$@" ;;
    *) break ;;
  esac
done
"""
BASH_STARTUP = """\
[ -f ~/.bashrc ] && . ~/.bashrc
{setup}
if type _get_comp_words_by_ref >/dev/null 2>&1; then
  . <(kubectl completion bash 2>/dev/null) && complete -o default -F __start_kubectl k
fi
PS1="(kubelab) $PS1"
"""
ZSH_ENVIRONMENT = """\
kubelab_zdotdir=$ZDOTDIR
ZDOTDIR=${KUBELAB_USER_ZDOTDIR:-$HOME}
[[ -f $ZDOTDIR/.zshenv ]] && . "$ZDOTDIR/.zshenv"
KUBELAB_USER_ZDOTDIR=$ZDOTDIR
ZDOTDIR=$kubelab_zdotdir
"""
ZSH_STARTUP = """\
ZDOTDIR=$KUBELAB_USER_ZDOTDIR
[[ $HISTFILE == $kubelab_zdotdir/* ]] && HISTFILE=$ZDOTDIR/.zsh_history
[[ -f $ZDOTDIR/.zshrc ]] && . "$ZDOTDIR/.zshrc"
{setup}
setopt interactive_comments
if (( $+functions[compdef] )); then
  . <(kubectl completion zsh 2>/dev/null) && compdef k=kubectl
fi
PS1="(kubelab) $PS1"
"""


def add_commands(commands: Any) -> None:
    """Register the `shell` subcommand."""
    shell = commands.add_parser(
        "shell",
        description="Open your bash or zsh, or run a bash script from a file or standard input.",
    )
    shell.add_argument("-c", dest="line", metavar="COMMAND", help="run a command line and exit")
    shell.add_argument(
        "--no-start",
        action="store_true",
        help="do not start the cluster `kubelab` if none is running",
    )
    shell.add_argument(
        "script", nargs=argparse.REMAINDER, metavar="SCRIPT", help="a script and its arguments"
    )
    shell.set_defaults(run=_run)


def _run(arguments: argparse.Namespace) -> int:
    home, script = Home(), arguments.script
    is_interactive = (
        arguments.line is None and not script and bool(sys.stdin) and sys.stdin.isatty()
    )
    program = _find_shell(is_interactive)
    if program is None:
        sys.stderr.write(
            "error: kubelab shell needs bash or zsh; on Windows, run it in WSL or Git Bash. "
            "`kubelab start` works in any shell.\n"
        )
        return 1
    if script and arguments.line is None and not os.path.exists(script[0]):
        sys.stderr.write(f"error: {script[0]}: no such file\n")
        return 1
    try:
        home.create()
        _write_programs(home)
        _write_configuration(home)
    except OSError as error:
        sys.stderr.write(f"error: {error}\n")
        return 1
    if not arguments.no_start and not _start_default_cluster(home):
        return 1
    environment = _build_environment(home)
    if not is_interactive:
        options = ["-O", "expand_aliases"] if Path(program).stem == "bash" else []
        source = ["-c", arguments.line, *script] if arguments.line is not None else script or ["-s"]
        command = [program, *options, *source]
    elif Path(program).stem == "zsh":
        environment["KUBELAB_USER_ZDOTDIR"] = os.environ.get("ZDOTDIR", "")
        environment["ZDOTDIR"] = str(home.path / "shell")
        command = [program, "-i"]
    else:
        command = [program, "--rcfile", str(home.path / "shell" / "bashrc"), "-i"]
    sys.stderr.write(WELCOME if is_interactive else "")
    sys.stderr.flush()
    if os.name == "posix":
        os.execve(program, command, environment)
    return subprocess.call(command, env=environment)


def _find_shell(is_interactive: bool) -> str | None:
    """Return the learner's own shell for typing, but bash for scripts, which are written for it."""
    own = os.environ.get("SHELL", "")
    preferred = (
        [own] if Path(own).stem in (("bash", "zsh") if is_interactive else ("bash",)) else []
    )
    return next(filter(None, map(shutil.which, [*preferred, "bash", "zsh"])), None)


def _start_default_cluster(home: Home) -> bool:
    """Start kubelab's own cluster if none is running, because many lab sheets assume one."""
    from kubelab.cli.background import client

    try:
        response = client.run_command(home, ["kubelab", "start", "--if-idle"], str(home.kubeconfig))
    except (client.BackgroundError, OSError) as error:
        sys.stderr.write(f"error: {error}\n")
        return False
    # A script's stdout stays clean.
    sys.stderr.write(
        response["stderr"]
        + "".join(f"kubelab: {line}\n" for line in response["stdout"].splitlines())
    )
    return not response["status"]


def _get_variables(home: Home) -> dict[str, str]:
    return {
        "KUBECONFIG": str(home.kubeconfig),
        HOME_VARIABLE: str(home.path),
        "CURL_HOME": str(home.curl_routes.parent),
    }


def _build_environment(home: Home) -> dict[str, str]:
    environment = {key: value for key, value in os.environ.items() if key not in UNSET_VARIABLES}
    path = [str(home.path / "bin"), os.environ.get("PATH", os.defpath), str(home.path / "fallback")]
    environment["no_proxy"] = build_no_proxy(os.environ)
    return {**environment, **_get_variables(home), "PATH": os.pathsep.join(path)}


def _write_programs(home: Home) -> None:
    standin = shlex.join(build_python_command("kubelab.cli.standin"))
    kubelab = shlex.join(build_python_command("kubelab.cli.main"))
    kubectl = shlex.join(build_python_command("kubelab.cli.builtin_kubectl"))
    programs = {f"bin/{name}": f'exec {standin} {name} "$@"\n' for name in STANDINS}
    programs |= {
        "bin/docker-compose": f'exec {standin} docker compose "$@"\n',
        "bin/k": 'exec kubectl "$@"\n',
        "bin/kubelab": f'exec {kubelab} "$@"\n',
        "bin/sudo": SUDO.format(
            programs=" | ".join((*STANDINS, "docker-compose", "k", "kubectl", "helm"))
        )
        + RUN_REAL.format(name="sudo"),
        "fallback/kubectl": f'exec {kubectl} "$@"\n',
        "fallback/helm": NO_HELM,
    }
    if shutil.which("curl"):
        # The simulated hosts change while the shell runs. curl's option `noproxy` could list them,
        # but it would replace the learner's own list.
        hosts = f"$(cat {shlex.quote(str(home.curl_hosts))} 2>/dev/null)"
        programs["bin/curl"] = BYPASS_PROXY.format(hosts=hosts) + RUN_REAL.format(name="curl")
    for name, text in programs.items():
        storage.write_file(home.path / name, f"#!/bin/sh\n{text}", 0o700)


def _write_configuration(home: Home) -> None:
    """Write the startup files of the shells and the configuration of curl."""
    names = " ".join((*STANDINS, "kubectl", "k"))
    lines = [f"export {key}={shlex.quote(value)}" for key, value in _get_variables(home).items()]
    first, last = (shlex.quote(str(home.path / folder)) for folder in ("bin", "fallback"))
    lines += [
        f'export PATH={first}:"$PATH":{last}',
        f"unset {' '.join(UNSET_VARIABLES)}",
        f"unalias {names} 2>/dev/null",
        f"unset -f {names} 2>/dev/null",
        BYPASS_PROXY.format(hosts=NO_PROXY),
    ]
    setup = "\n".join(lines)
    startup_files = {
        "bashrc": BASH_STARTUP.format(setup=setup),
        ".zshenv": ZSH_ENVIRONMENT,
        ".zshrc": ZSH_STARTUP.format(setup=setup),
    }
    for name, text in startup_files.items():
        storage.write_file(home.path / "shell" / name, text, storage.PRIVATE)
    if not home.curl_routes.exists():
        storage.write_file(home.curl_routes, b"", storage.PRIVATE)
    files = [file for file in (home.curl_routes, Path.home() / ".curlrc") if file.is_file()]
    quoted = [file.as_posix().replace("\\", "\\\\").replace('"', '\\"') for file in files]
    text = "".join(f'config = "{file}"\n' for file in quoted)
    storage.write_file(home.curl_routes.with_name(".curlrc"), text, storage.PRIVATE)
