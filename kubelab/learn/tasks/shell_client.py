"""The client behind commands such as `check` and `next`, which calls the running session.

    python shell_client.py SERVER.json check

It is run by path and does not import kubelab, so that it starts instantly.
"""

import json
import os
import ssl
import sys
from http.client import HTTPException, HTTPSConnection

TIMEOUT_SECONDS = 300


def _is_typed() -> bool:
    """Check whether this command was typed at a prompt.

    A script can inherit the terminal, but only an interactive shell gives each command a process
    group of its own.
    """
    return os.isatty(0) and (not hasattr(os, "getpgrp") or os.getpgrp() == os.getpid())


def main(argv: list[str]) -> int:
    """Send a command, print the response and return the exit status."""
    with open(argv[0], encoding="utf-8") as file:
        server = json.load(file)
    # Only this command reads standard input.
    stdin = sys.stdin.read() if argv[1] == "write_file" else ""
    try:
        columns = os.get_terminal_size(sys.stdout.fileno()).columns
    except (OSError, ValueError):
        columns = 0
    body = json.dumps({"words": argv[1:], "stdin": stdin, "columns": columns, "typed": _is_typed()})
    context = ssl.create_default_context(cadata=server["authority"])
    connection = HTTPSConnection(
        server["host"], server["port"], timeout=TIMEOUT_SECONDS, context=context
    )
    try:
        token = {"Authorization": f"Bearer {server['token']}"}
        connection.request("POST", server["path"], body.encode(), token)
        answer = json.loads(connection.getresponse().read())
    except (OSError, HTTPException, ValueError) as error:
        sys.stderr.write(
            f"error: cannot reach the practice session, which may have ended: {error}\n"
        )
        return 1
    # A failed check is normal output, so it goes to stdout and can be piped.
    out = sys.stderr if answer["text"].startswith("error:") else sys.stdout
    out.write(answer["text"] + "\n")
    return int(answer["status"])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
