"""A progress file that release 9db6b6d wrote, and the report that it made from it."""

import json
import shutil
from pathlib import Path

from kubelab import learn

RECORDED = Path(__file__).parent / "9db6b6d" / "progress"


def test_the_file_opens_whole_and_survives_new_answers(tmp_path, monkeypatch):
    file = Path(shutil.copy(RECORDED / "progress.json", tmp_path))
    before = json.loads(file.read_text())["entries"]
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(file))
    assert learn.report().csv() == (RECORDED / "report.csv").read_text()
    learn.predict("00.b", "a")
    after = json.loads(file.read_text())["entries"]
    assert after.pop("00.b") and after == before
