"""`scripts/start.py` prefers wheels, rebuilds a damaged `.venv`, and explains an old Python."""

import os
import shutil
import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

import pytest

from scripts import start

pytestmark = pytest.mark.native


@pytest.fixture
def install(monkeypatch):
    """Return a function that lists the commands of an installation, without running them."""

    def list_commands(*, has_uv, has_wheels):
        commands = []

        def run(command, **_):
            commands.append(command)
            has_failed = "--only-binary=:all:" in command and not has_wheels
            return subprocess.CompletedProcess(command, int(has_failed))

        monkeypatch.setattr(start.shutil, "which", lambda _: "uv" if has_uv else None)
        monkeypatch.setattr(start, "can_run", lambda *_: True)
        monkeypatch.setattr(start.subprocess, "run", run)
        start.install_packages("lab")
        return [command for command in commands if ".[lab]" in command]

    return list_commands


def test_uv_installs_only_wheels_if_they_exist(install):
    (command,) = install(has_uv=True, has_wheels=True)
    assert command[0] == "uv" and "--only-binary=:all:" in command


@pytest.mark.parametrize("has_uv", [False, True])
def test_pip_prefers_wheels_and_may_build_the_rest(install, has_uv):
    *_, command = install(has_uv=has_uv, has_wheels=False)
    assert command[1:4] == ["-m", "pip", "install"] and "--prefer-binary" in command
    assert not any(word.startswith("--only-binary") for word in command)


def test_an_old_python_is_told_to_let_uv_choose_a_newer_one(monkeypatch):
    monkeypatch.setattr(start, "MIN_PYTHON", (sys.version_info.major + 1, 0))
    with pytest.raises(SystemExit, match=r"(?s)Install uv.*uv run scripts/start\.py lab$"):
        start.main(["lab"])


def test_the_script_tells_uv_which_python_it_needs():
    requirement = 'requires-python = ">={}.{}"\n'.format(*start.MIN_PYTHON)
    script = (start.ROOT / "scripts/start.py").read_text("utf-8")
    assert script.startswith(f"# /// script\n# {requirement}# ///\n")
    assert requirement in (start.ROOT / "pyproject.toml").read_text("utf-8")


LIBRARY = "lib/python{}.{}/site-packages".format(*sys.version_info)
OFFLINE = subprocess.CalledProcessError(1, "pip")


class Clone:
    """A folder with a real environment, into which a stand-in for pip writes a few files."""

    def __init__(self, root, monkeypatch):
        self.monkeypatch, self.error, self.installs = monkeypatch, None, 0
        root.mkdir()
        (root / "pyproject.toml").touch()
        self.enter(root)
        monkeypatch.setattr(start, "install_packages", self.install_packages)
        monkeypatch.setenv("PYTHONPATH", "")

    def enter(self, root):
        former = start.ROOT
        for name in ("ROOT", "VENV", "PYTHON", "REBUILD", "OLD_VENV"):
            self.monkeypatch.setattr(start, name, root / getattr(start, name).relative_to(former))

    def install_packages(self, extra):
        self.installs += 1
        package = start.VENV / LIBRARY / "tool-1.0.dist-info"
        package.mkdir(exist_ok=True)
        if self.error:
            raise self.error
        (package / "INSTALLER").write_text("pip")
        for module in ("yaml", "jupyterlab"):
            package.with_name(f"{module}.py").touch()

    def move(self):
        self.enter(start.ROOT.rename(start.ROOT.with_name("Zoë's clone")))

    def copy(self):
        self.enter(shutil.copytree(start.ROOT, start.ROOT.with_name("copy"), symlinks=True))

    def remove_python(self):
        start.PYTHON.unlink()
        start.PYTHON.symlink_to(start.ROOT / "removed")

    def remove_settings(self):
        (start.VENV / "pyvenv.cfg").unlink()

    def upgrade_python(self):
        library = (start.VENV / LIBRARY).parent
        library.rename(library.with_name("python3.9"))

    def interrupt_installation(self):
        (start.VENV / LIBRARY / "tool-1.0.dist-info/INSTALLER").unlink()


DAMAGES = {
    Clone.move: "the clone has moved",
    Clone.copy: "the clone has moved",
    Clone.remove_python: "its Python is gone",
    Clone.remove_settings: "its Python is gone",
    Clone.upgrade_python: "its Python is gone",
    Clone.interrupt_installation: "an installation was interrupted",
}


@pytest.fixture
def empty_clone(tmp_path, monkeypatch):
    if sys.platform == "win32":
        pytest.skip("needs the layout of a POSIX environment")
    return Clone(tmp_path / "clone", monkeypatch)


@pytest.fixture
def clone(empty_clone):
    """An installed clone, to whose environment the user has added something."""
    start.set_up("lab")
    (start.VENV / "mine").touch()
    return empty_clone


def refuse(*_):
    raise PermissionError(13, "Access is denied")


def list_files():
    paths = [path for path in start.ROOT.rglob("*") if "__pycache__" not in path.parts]
    return {path: path.is_file() and not path.is_symlink() and path.read_bytes() for path in paths}


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_damaged_environment_is_rebuilt_once(clone, damage, capsys):
    damage(clone)
    start.set_up("lab")
    assert sorted(os.listdir(start.ROOT)) == [".venv", "pyproject.toml"]
    assert not list(start.ROOT.rglob("mine"))
    text = capsys.readouterr().err
    assert f"because {DAMAGES[damage]}" in text and "install them again" in text
    start.set_up("lab")
    assert clone.installs == 2 and not capsys.readouterr().err


@pytest.mark.parametrize("damage", [Clone.move, Clone.interrupt_installation])
def test_the_old_environment_starts_if_the_rebuild_fails(clone, damage, capsys):
    damage(clone)
    before, clone.error = list_files(), OFFLINE
    start.set_up("lab")
    assert list_files() == before
    assert "Starting the old environment" in capsys.readouterr().err
    assert os.environ["PYTHONPATH"] == str(start.ROOT)


@pytest.mark.parametrize(
    ("damage", "error"), [(Clone.remove_python, OFFLINE), (Clone.move, KeyboardInterrupt())]
)
def test_the_old_environment_is_put_back_even_if_nothing_starts(clone, damage, error):
    damage(clone)
    before, clone.error = list_files(), error
    with pytest.raises(type(error)):
        start.set_up("lab")
    assert list_files() == before


def test_the_next_start_undoes_a_rebuild_that_was_killed(clone, monkeypatch):
    home = start.ROOT
    before, clone.error = list_files(), KeyboardInterrupt()
    clone.move()
    with monkeypatch.context() as killed, pytest.raises(KeyboardInterrupt):
        killed.setattr(start, "clean_up_rebuild", lambda: None)
        start.set_up("lab")
    assert (start.OLD_VENV / "mine").exists()
    clone.enter(start.ROOT.rename(home))
    start.set_up("lab")
    assert list_files() == before


def test_a_half_deleted_environment_is_deleted_by_the_next_start(clone, monkeypatch, capsys):
    def interrupt(*_, **__):
        if not start.OLD_VENV.exists() and clone.installs == 2:
            raise KeyboardInterrupt

    clone.move()
    with monkeypatch.context() as killed, pytest.raises(KeyboardInterrupt):
        killed.setattr(start.shutil, "rmtree", interrupt)
        start.set_up("lab")
    assert "install them again" in capsys.readouterr().err
    start.set_up("lab")
    assert clone.installs == 2 and not list(start.ROOT.rglob("mine"))


def test_a_backup_that_the_user_made_is_left_alone(clone):
    shutil.copytree(start.VENV, start.ROOT / ".venv-old", symlinks=True)
    before = list_files()
    start.set_up("lab")
    assert list_files() == before


def test_the_target_of_a_linked_environment_is_never_deleted(clone):
    target = start.VENV.rename(start.ROOT.with_name("elsewhere"))
    start.VENV.symlink_to("../elsewhere")
    assert not start.find_damage()
    clone.interrupt_installation()
    clone.error = OFFLINE
    start.set_up("lab")
    assert start.VENV.samefile(target)
    clone.error = None
    start.set_up("lab")
    assert not start.VENV.is_symlink() and (target / "mine").exists()
    assert sorted(os.listdir(start.ROOT)) == [".venv", "pyproject.toml"]


def test_a_rebuild_in_another_terminal_is_not_half_deleted_on_windows(clone, monkeypatch):
    start.OLD_VENV.mkdir(parents=True)
    before = list_files()
    monkeypatch.setattr(Path, "rename", refuse)
    with pytest.raises(PermissionError):
        start.set_up("lab")
    assert list_files() == before


def test_a_folder_that_is_in_use_is_left_alone(clone, monkeypatch, capsys):
    clone.move()
    before = list_files()
    monkeypatch.setattr(Path, "rename", refuse)
    start.set_up("lab")
    assert "Close JupyterLab" in capsys.readouterr().err
    assert list_files() == before


def test_a_missing_or_changed_stamp_is_no_reason_to_rebuild(clone):
    (start.VENV / "kubelab-lab.stamp").unlink()
    start.set_up("lab")
    (start.ROOT / "pyproject.toml").write_text("# upgraded")
    (start.VENV / LIBRARY / "~ool-0.9.dist-info").mkdir()
    start.set_up("lab")
    assert clone.installs == 3 and (start.VENV / "mine").exists()


def test_a_package_from_conda_is_not_half_installed(clone):
    package = start.VENV / LIBRARY / "other-1.0.dist-info"
    package.mkdir()
    (package / "INSTALLER").write_text("conda")
    assert not start.find_damage()


def test_another_path_to_the_same_clone_is_no_move(clone):
    link = start.ROOT.with_name("link")
    link.symlink_to(start.ROOT)
    clone.enter(link)
    assert not start.find_damage()


def test_the_base_python_is_outside_the_environment(clone):
    program = "from scripts import start; print(start.find_base_python())"
    root = Path(start.__file__).parents[1]
    python = subprocess.check_output([start.PYTHON, "-c", program], cwd=root, text=True).strip()
    shutil.rmtree(start.VENV)
    assert start.can_run(python, "-c", "import sys; assert sys.prefix == sys.base_prefix")


def test_a_second_start_waits_for_the_first(empty_clone):
    import fcntl

    program = (
        "import sys; from scripts import start; start.ROOT = sys.argv[1]; "
        "start.wait_for_other_starts()"
    )
    command, root = [sys.executable, "-c", program, start.ROOT], Path(start.__file__).parents[1]
    folder = os.open(start.ROOT, os.O_RDONLY)
    fcntl.flock(folder, fcntl.LOCK_EX)
    with subprocess.Popen(command, cwd=root, stderr=subprocess.PIPE, text=True) as second:
        line, status = second.stderr.readline(), second.poll()
        os.close(folder)
    assert line.startswith("Waiting") and status is None and second.returncode == 0


def test_a_file_system_without_locks_does_not_stop_the_start(empty_clone, monkeypatch):
    monkeypatch.setattr("fcntl.flock", refuse)
    start.wait_for_other_starts()


def write_wheel(folder):
    files = {
        "tool.py": "",
        "tool-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: tool\nVersion: 1.0\n",
        "tool-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any",
    }
    record, path = "tool-1.0.dist-info/RECORD", folder / "tool-1.0-py3-none-any.whl"
    files[record] = "".join(f"{name},,\n" for name in (*files, record))
    with ZipFile(path, "w") as wheel:
        for name, text in files.items():
            wheel.writestr(name, text)
    return path


@pytest.mark.slow
@pytest.mark.parametrize("tool", ["pip", "uv"])
def test_damage_is_recognized_in_what_the_real_tools_write(empty_clone, tool, tmp_path):
    wheel, uv = write_wheel(tmp_path), shutil.which("uv")
    if tool == "pip":
        create = [sys.executable, "-m", "venv", "--without-pip"]
        install = [sys.executable, "-m", "pip", "--python", start.PYTHON, "install"]
    elif uv:
        create = [uv, "venv", "--no-cache", "--python", sys.executable]
        install = [uv, "pip", "install", "--no-cache", "--python", start.PYTHON]
    else:
        pytest.skip("needs uv")
    subprocess.run([*create, start.VENV], check=True)
    subprocess.run([*install, "--no-index", wheel], check=True)
    assert not start.find_damage()
    # An installer begins by unpacking the wheel.
    shutil.rmtree(start.VENV / LIBRARY / "tool-1.0.dist-info")
    with ZipFile(wheel) as files:
        files.extractall(start.VENV / LIBRARY)
    assert start.find_damage() == DAMAGES[Clone.interrupt_installation]
    empty_clone.move()
    assert start.find_damage() == DAMAGES[Clone.move]
