"""Run the code examples in the README and the manual.

A page's blocks run in order, in one namespace and an empty folder:

- `python` blocks are executed. Test functions that they define are run with pytest.
- A `text` block that directly follows one must match what it prints (see `--update-golden`).
- `yaml` blocks are applied to the page's cluster, `c`. After `<!-- fragment -->`, they are parsed.
- In `sh` blocks, `kubectl` commands go to `c` and `kubelab` commands to the real command line.
  After `<!-- node: NAME -->`, the commands run on that node.
  After `<!-- terminal -->`, they are typed into `c.terminal`, and after
  `<!-- typed in: kubelab … -->`, into that command.
  `cat` prints a file, with its long lines wrapped.
- A `yaml` block that begins with `# PATH.yaml` is saved as that file.
- After `<!-- cell: PATH -->`, a block is added to that notebook instead of being run.
- `<!-- given: NAME -->` first lets the students of `example_class.py` hand in their work.
- `<!-- not run: REASON -->` exempts a block that cannot run inside a test.
"""

from __future__ import annotations

import re
import shlex
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
import yaml

from kubelab.cli.main import main
from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.whatif import menu
from tests.project.example_class import HAND_INS
from tests.support.tidy import ROOT
from tests.views.browser import notebook

pytestmark = [pytest.mark.slow, pytest.mark.native]

BLOCK = re.compile(
    r"^(?:<!-- (?P<directive>[^\n]*) -->\n)?```(?P<language>\w*)\n(?P<code>.*?)^```\n"
    r"(?:\n```text\n(?P<output>.*?)^```\n)?",
    re.MULTILINE | re.DOTALL,
)
# These pages need a kubeconfig or a dump. See tests/project/test_served_examples.py and
# tests/tools/oncall/test_page.py.
TESTED_ELSEWHERE = (
    "docs/reference/own-cluster.md",
    "docs/reference/on-call.md",
)
PATTERNS = ("*.md", "docs/**/*.md", "tests/README.md", "website/README.md")
PAGES = [
    name
    for path in [path for pattern in PATTERNS for path in sorted(ROOT.glob(pattern))]
    if not (name := path.relative_to(ROOT).as_posix()).startswith(TESTED_ELSEWHERE)
    and BLOCK.search(path.read_text("utf-8"))
]


def mask_varying(text):
    """Hide what differs from run to run: a self-test's real seconds, a port and a token."""
    text = re.sub(r"(start|checks) [\d.]+ s", r"\1", text)
    return re.sub(r"127\.0\.0\.1:\d+(/[\w-]{32})?", "127.0.0.1", text)


def strip_lines(text):
    return "\n".join(line.rstrip() for line in text.rstrip().splitlines()) + "\n"


def run_shell(code, directive, namespace):
    if directive == "terminal":
        print(namespace["c"].terminal(code))
        return
    if directive.startswith("typed in: "):
        command = [sys.executable, "-m", *directive.removeprefix("typed in: ").split()]
        print(subprocess.check_output(command, input=code, encoding="utf-8", timeout=300))
        return
    for line in code.splitlines():
        if directive.startswith("node: "):
            output = namespace["c"].shell(directive.removeprefix("node: "), f"{line} && echo OK")
            assert output.endswith("OK\n"), output
            print(output.removesuffix("OK\n"), end="")
            continue
        program, *arguments = shlex.split(line, comments=True)
        if program == "kubectl":
            namespace["c"].kubectl(arguments)
        elif program == "cat":
            for text in Path(*arguments).read_text("utf-8").splitlines():
                print(textwrap.fill(text, 78, break_on_hyphens=False))
        else:
            assert program == "kubelab", f"cannot run {line!r}"
            assert main(arguments) == 0


def run_pytest(code, folder):
    (folder / "test_example.py").write_text(code, "utf-8")
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "test_example.py"]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.fixture(autouse=True)
def _forget_lessons_and_questions(monkeypatch):
    monkeypatch.setattr(menu, "_added", {})
    yield
    lesson_file.OPENED.clear()


@pytest.mark.parametrize("page", PAGES)
def test_the_examples_on_a_page_work(page, tmp_path, monkeypatch, capsys, update_golden):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_STILL", "1")
    # `kubelab practice` saves its progress here, and a later test's saved work would include it.
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / ".data"))
    namespace = {"__name__": "example"}
    cells = {}

    def run(block):
        language, code, directive = block["language"], block["code"], block["directive"] or ""
        if directive.startswith("given: "):
            HAND_INS[directive.removeprefix("given: ")](tmp_path)
        capsys.readouterr()
        if directive.startswith("not run: ") or language == "text":
            return block[0]
        if directive.startswith("cell: "):
            path = tmp_path / directive.removeprefix("cell: ")
            cells.setdefault(path, []).append(code)
            notebook.write(path, *cells[path])
        elif language == "yaml" and (name := re.match(r"# (\S+\.yaml)\n", code)):
            Path(name[1]).parent.mkdir(exist_ok=True)
            Path(name[1]).write_text(code, "utf-8")
        elif language == "python" and "\ndef test_" in code:
            run_pytest(code, tmp_path)
        elif language == "python":
            exec(compile(code, page, "exec"), namespace)
        elif language == "yaml" and directive == "fragment":
            assert yaml.safe_load(code)
        elif language == "yaml":
            namespace["c"].apply(code)
        else:
            assert language == "sh", f"a code block needs a known language:\n{block[0]}"
            run_shell(code, directive, namespace)
        if block["output"] is None:
            return block[0]
        printed = strip_lines(capsys.readouterr().out)
        if mask_varying(printed) == mask_varying(block["output"]):
            return block[0]
        return f"{block[0][: block.start('output') - block.start()]}{printed}```\n"

    text = (ROOT / page).read_text("utf-8")
    actual = BLOCK.sub(run, text)
    if update_golden:
        (ROOT / page).write_text(actual, "utf-8")
    else:
        assert actual == text
