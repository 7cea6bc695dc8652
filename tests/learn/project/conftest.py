import pytest

from kubelab.learn.packs.results import progress
from kubelab.learn.workspace import student


@pytest.fixture(autouse=True)
def restart_kernel(tmp_path, monkeypatch):
    """Work in an empty folder, and return a function that forgets what is in memory."""

    def restart():
        monkeypatch.setattr(progress, "_OPEN", {})
        monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    monkeypatch.setenv(student.SEED_VARIABLE, "1")
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS"):
        monkeypatch.setenv(name, "")
    restart()
    return restart
