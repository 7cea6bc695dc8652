"""Record the table of access from a real control plane and the real kubectl.

    python -m tests.tools.access.record [WORD...]

With words, only the commands that contain one are recorded again. Each command's error output is
printed. See `tests/stories/realplane/control_plane.py` for the programs that this needs.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys

from tests.stories.realplane.control_plane import ControlPlane, missing
from tests.tools.access import table


def issue_certificates(folder):
    """Write a key and a client certificate for each role, and return a signing request."""

    def openssl(line):
        subprocess.run(["openssl", *line.split()], cwd=folder, check=True, capture_output=True)

    openssl("genrsa -out user.key 2048")
    for role in table.ROLES:
        openssl(f"req -new -key user.key -subj /CN={role} -out user.csr")
        openssl(f"x509 -req -in user.csr -CA signer.crt -CAkey signer.key -out {role}.crt")
    return (folder / "user.csr").read_text()


def record(plane, words, verdicts):
    folder = plane.home

    def administer(line):
        code, out, err = plane.kubectl(shlex.split(line), folder)
        assert not code, err
        return out

    tokens = table.set_up(administer, plane.sleep, folder, issue_certificates(folder))
    files, config = table.build_files(json.loads((folder / "kubeconfig").read_text()), tokens)
    for name, text in {**files, "kubeconfig": json.dumps(config)}.items():
        (folder / name).write_text(text)
    for command, role, way in table.list_cases():
        if words and not any(word in command for word in words):
            continue
        table.reset(plane.send, command)
        if command.startswith("rollout restart"):
            # kubectl refuses a second restart within one second.
            plane.sleep(1)
        line = table.build_line(command, role, way, tokens)
        code, out, err = plane.kubectl(shlex.split(line), folder)
        verdict = table.judge(command, code, out, err)
        verdicts.setdefault(command, {})[f"{role} {way}"] = verdict
        print(json.dumps([command, role, way, verdict, code, err, out]), flush=True)


def main(*words):
    if problem := missing():
        raise SystemExit(problem)
    os.environ["KUBE_EDITOR"] = table.EDITOR
    verdicts = json.loads(table.RECORDING.read_text())["verdicts"] if words else {}
    plane = ControlPlane()
    try:
        versions = json.loads(plane.kubectl(["version", "-o", "json"], plane.home)[1])
        record(plane, words, verdicts)
    finally:
        plane.close()
    recording = {
        "kubectl": versions["clientVersion"]["gitVersion"],
        "server": versions["serverVersion"]["gitVersion"],
        "verdicts": {command: verdicts[command] for command in table.COMMANDS},
    }
    table.RECORDING.write_text(json.dumps(recording, indent=1) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
