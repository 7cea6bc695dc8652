"""kubectl completion: print a shell script that completes the names of commands.

Upstream: k8s.io/kubectl/pkg/cmd/completion.
"""

from __future__ import annotations

from kubelab.tools.kubectl import options
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.session import Session

# The completion script for each shell, with a placeholder for the command names.
SHELLS = {
    "bash": 'complete -W "{}" kubectl\n',
    "zsh": 'compdef \'_arguments "1:command:({})" "*:file:_files"\' kubectl\n',
    "fish": 'complete -c kubectl -n __fish_use_subcommand -f -a "{}"\n',
    "powershell": (
        "Register-ArgumentCompleter -Native -CommandName kubectl -ScriptBlock {{ "
        'param($word) "{}".Split() -like "$word*" }}\n'
    ),
}


def completion(session: Session, args: list[str]) -> None:
    """Run `kubectl completion`."""
    if not args:
        raise build_usage_error("completion", "Shell not specified.")
    if len(args) > 1:
        raise make_command_error(
            "Too many arguments. Expected only the shell type.\n"
            "See 'kubectl completion -h' for help and examples"
        )
    if args[0] not in SHELLS:
        raise build_usage_error("completion", f'Unsupported shell type "{args[0]}".')
    session.out.append(SHELLS[args[0]].format(" ".join(options.get_subcommands(""))))
