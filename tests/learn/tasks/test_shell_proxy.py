"""The shell of `kubelab practice` reaches loopback without the learner's HTTP proxy."""

import os
import shutil
import subprocess

import pytest

from kubelab.learn.tasks.shells import prepare_shell_command

pytestmark = [
    pytest.mark.native,
    pytest.mark.skipif(os.name != "posix" or not shutil.which("curl"), reason="needs Unix's curl"),
]


@pytest.mark.parametrize("shell", ["bash", "sh"])
@pytest.mark.parametrize("startup", ["", "export no_proxy=hub.test"])
def test_only_other_hosts_go_to_the_proxy(tmp_path, monkeypatch, refusing_proxy, shell, startup):
    (tmp_path / ".bashrc").write_text(startup)
    for name, value in {"HOME": tmp_path, "ENV": tmp_path / ".bashrc", "SHELL": shell}.items():
        monkeypatch.setenv(name, str(value))
    command, environment = prepare_shell_command(tmp_path, {})
    port = refusing_proxy.server_port
    line = f"curl -s http://localhost:{port}/a http://127.0.0.1:{port}/b http://other.test/"
    subprocess.run(
        [*command, "-ic", line],
        env=environment,
        input=b"",
        capture_output=True,
        start_new_session=True,
        timeout=60,
        check=True,
    )
    # A proxy is asked for a whole URL, and a server only for a path.
    assert refusing_proxy.requests == ["/a", "/b", "http://other.test/"]
