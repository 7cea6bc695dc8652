"""A private key reaches no hand-in, and a report names exactly the credentials that do."""

import base64
import io
import json
import random
import re
import shutil
import textwrap
import zipfile
from contextlib import suppress
from pathlib import Path

import pytest

from kubelab import Cluster, learn, views
from kubelab.api.credentials.private_files import is_key_data
from kubelab.api.credentials.search import find_credentials
from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.packs.results import progress
from kubelab.learn.playground.session import Playground
from kubelab.learn.tasks import file_tabs
from kubelab.learn.tasks.disk import DiskFolder
from kubelab.learn.workspace import student
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.journal import get_journal
from tests.learn.tasks.classroom import format_notebook, grade, open_buttons
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

ID, HOME = "week/one", Path("my-tasks/week_one/files")
TASK = """\
kind: Task
title: Store a secret
text: Create the Secret `s`.
files: [start]
start: {nodes: 1}
checks:
- {that: the Secret exists, kubectl: get secret s}
solution: kubectl create secret generic s
"""
KEY_MARK, ENV_MARK = "MarkOfThePrivateKey0", "mark-of-the-password"
KEY = f"-----BEGIN PRIVATE KEY-----\n{KEY_MARK}\n-----END PRIVATE KEY-----\n"
PACK_KEY = KEY.replace(KEY_MARK, "TheTeachersSampleKey")
KUBECONFIG = "kind: Config\nusers:\n- user:\n    token: {}\n"
PLANTED = {"privkey.pem": KEY, "prod.env": f"# Production\nPASSWORD={ENV_MARK}\n"}
KUSTOMIZATION = "secretGenerator:\n- {{name: s, files: [{}]}}\n"
OPENSSL = "openssl req -x509 -newkey rsa:2048 -nodes -keyout {} -out tls.crt -subj /CN=a"
CREATE = "kubectl create secret generic s"
# Each planted file is beside the notebook, and also in a folder that has its name without the dot.
LINES = [
    f"{CREATE} --from-file=$FILE",
    f"{CREATE} --from-file=other=$FILE",
    f"{CREATE} --from-file=$FOLDER",
    f"{CREATE} --from-file=.",
    f"{CREATE} --from-env-file=$FILE",
    f'{CREATE} --from-literal=a="$(cat $FILE)"',
    f"{CREATE} --from-file=$FILE --dry-run=client -o yaml > s.yaml",
    "kubectl create secret tls s --cert=$FILE --key=$FILE",
    "kubectl apply -k $FOLDER",
    "kubectl kustomize $FOLDER",
    "kubectl cp $FOLDER web:/tmp",
    "cat $FILE",
    "cat *",
    "cat $FOLDER/*",
    "cd $FOLDER; cat $FILE; cd",
    "cp $FILE copy.txt",
    "mv $FILE moved.txt",
    "base64 < $FILE > encoded.txt",
    "echo >> $FILE",
    "for f in $FILE; do head $f; done",
    "openssl rsa -in $FILE",
    "ls $FILE",
    "helm install a b -f $FILE",
    "docker build $FOLDER",
    "vi $FILE",
]


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")
    monkeypatch.setattr(progress, "_OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS", student.SEED_VARIABLE):
        monkeypatch.setenv(name, "")
    write({"week/one.yaml": TASK, "week/start/sample.pem": PACK_KEY})
    write({"week/start/config": KUBECONFIG.format("the-teachers-token")})
    for name, text in PLANTED.items():
        folder = name.replace(".", "")
        write({name: text, f"{folder}/{name}": text, f"{folder}/Dockerfile": "FROM nginx\n"})
        write({f"{folder}/kustomization.yaml": KUSTOMIZATION.format(name)})


def write(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


class Student:
    """Types into one of the command lines that a task has, and returns its screen."""

    def __init__(self, host):
        self.host = host
        self.task = (learn.practice if "practice" in host else learn.challenge)(ID)
        self.cluster = self.task.cluster
        if "fork" in host:
            self.cluster = self.task.cluster.fork()
            self.task.journal.prepare_fork(self.cluster)
        self.terminal = views.terminal(self.cluster) if "terminal" in host else None

    def type(self, line):
        if self.terminal:
            self.terminal.handle({"type": "line", "text": line})
            for kind in ("tick", "quit"):
                self.terminal.handle({"type": kind, "seconds": 1})
            return self.terminal.screen
        if self.host == "practice":
            self.task.run_commands(line)
            if self.task.session.journal.terminal.editor:
                self.task.on_command({"do": "terminal", "type": "quit"})
            return self.task.session.journal.transcript
        journal = get_journal(self.cluster)
        try:
            journal.type("feed", line, in_notebook=True)
        except Refused as error:
            return str(error)
        if journal.editor:
            journal.type("close_editor", None)
        return journal.screen

    def save_notebook(self):
        notebook = json.loads(format_notebook(self.task))
        if self.host == "practice":
            notebook["cells"][0]["outputs"][0]["data"]["text/plain"] = self.task.get_state()
        write({"week/week.ipynb": json.dumps(notebook)})


HOSTS = [
    "practice",
    "challenge",
    "practice's view",
    "practice's terminal",
    "challenge's terminal",
    "challenge's fork",
]


def has_mark(data, mark):
    """Search some bytes, with the archives and the base64 in them."""
    if zipfile.is_zipfile(io.BytesIO(data)):
        archive = zipfile.ZipFile(io.BytesIO(data))
        return any(has_mark(archive.read(name), mark) for name in archive.namelist())
    joined = re.sub(rb"(?<=[\w+/]{76})(\n|\\+n)", b"", data)
    for word in set(re.findall(rb"(?<!\\)[A-Za-z0-9+/]{20,}=*", joined)):
        with suppress(ValueError):
            if has_mark(base64.b64decode(word), mark):
                return True
    return mark.encode() in data


def find_names(report, heading):
    return " ".join(line for line in report.splitlines() if line.startswith(heading))


def check_reports(*, has_key=False):
    """Save the work in both ways, and return whether it has the password."""
    buttons, report = open_buttons(), learn.save_work("../work.zip").plain()
    preview = buttons.press("unrestored")["included"]
    hand_in = buttons.save(isHandIn=True)
    reports = [(Path("../work.zip").read_bytes(), report), (hand_in, buttons.reply["text"])]
    for data, text in [*reports, (hand_in, preview)]:
        assert has_mark(data, KEY_MARK) == has_key
        for name, mark in (("privkey.pem", KEY_MARK), ("prod.env", ENV_MARK)):
            assert (name in find_names(text, "Included")) == has_mark(data, mark), text
            assert not (has_mark(data, mark) and f" {name}" in find_names(text, "Not included"))
    assert has_mark(buttons.save(isCopy=True), KEY_MARK) == has_key
    return has_mark(hand_in, ENV_MARK)


def fill(line, name):
    return line.replace("$FILE", name).replace("$FOLDER", name.replace(".", ""))


@pytest.mark.parametrize("host", HOSTS)
def test_no_command_reads_a_key(host):
    ada = Student(host)
    Path("innocent.txt").symlink_to("privkey.pem")
    write({"id_rsa": KEY_MARK, "admin.conf": KUBECONFIG.format(KEY_MARK)})
    Path("by-name.txt").symlink_to("id_rsa")
    lines = [fill(line, "privkey.pem") for line in LINES]
    lines += [f"cat {name}" for name in ("innocent.txt", "by-name.txt", "id_rsa", "admin.conf")]
    for line in lines:
        screen = ada.type(line)
        assert not has_mark(screen.encode(), KEY_MARK), line
    assert "Nothing was run, because admin.conf holds a private key" in screen
    assert "openssl req" in screen
    ada.type(CREATE)
    for link in ("innocent.txt", "by-name.txt"):
        Path(link).unlink()
    ada.task.check()
    ada.save_notebook()
    check_reports()
    assert not has_mark(Path(progress.FILE).read_bytes(), KEY_MARK)


@pytest.mark.parametrize("host", HOSTS)
def test_a_command_does_not_go_on_without_a_folders_key(host):
    ada = Student(host)
    ada.type("cat privkeypem/Dockerfile")
    screen = ada.type(f"{CREATE} --from-file=privkeypem/")
    assert "Nothing was run, because privkeypem/privkey.pem holds a private key" in screen
    assert not ada.cluster.list("Secret", "default")
    ada.type(f"{OPENSSL.format('privkeypem/privkey.pem')} && {CREATE} --from-file=privkeypem/")
    ada.type("")
    assert "privkey.pem" in ada.cluster.get("Secret", "s")["data"]


def encode(text):
    return base64.b64encode(text.encode()).decode()


def as_secret(field, value):
    return f"apiVersion: v1\nkind: Secret\nmetadata: {{name: s}}\n{field}:\n  tls.key: {value}\n"


def as_block(text):
    return "|\n" + textwrap.indent(text, "    ")


LOGIN = {"kind": "Config", "users": [{"user": {"token": KEY_MARK}}]}
CLUSTERS = "clusters:\n" + f"- cluster: {{certificate-authority-data: {'QUJD' * 500}}}\n" * 20
CREDENTIALS = {
    "key": KEY,
    "kubeconfig": KUBECONFIG.format(KEY_MARK),
    "large kubeconfig": CLUSTERS + KUBECONFIG.format(KEY_MARK),
    "kubeconfig in JSON": json.dumps(LOGIN),
    "embedded key": f"kind: Config\nusers:\n- user: {{client-key-data: {encode(KEY)}}}\n",
    "encrypted key": KEY.replace("-\n", "-\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES,0A\n\n", 1),
    "registry": json.dumps({"auths": {"a.example": {"auth": encode(f"ada:{KEY_MARK}")}}}, indent=1),
}
LAYOUTS = {
    "plain": str,
    "indented": lambda text: textwrap.indent(text, "  "),
    "late": lambda text: "# A comment.\n" * 60_000 + text,
    "Windows": lambda text: "\ufeff" + text.replace("\n", "\r\n"),
    "old Mac": lambda text: text.replace("\n", "\r"),
    "JSON": lambda text: json.dumps({"a": text}),
    "JSON in JSON": lambda text: json.dumps([json.dumps([text]).replace("/", "\\/")]),
    "Secret's text": lambda text: as_secret("stringData", as_block(text)),
    "Secret's data": lambda text: as_secret("data", encode(text)),
    "wrapped data": lambda text: as_secret("data", as_block(textwrap.fill(encode(text), 76))),
    "Secret in JSON": lambda text: json.dumps({"kind": "Secret", "data": {"a": encode(text)}}),
}
MANIFESTS = [name for name in LAYOUTS if "Secret" in name or "data" in name]
FORMS = [
    ("large kubeconfig", "plain"),
    ("key", "Secret's data"),
    ("registry", "plain"),
    ("key", "Secret's text"),
    ("kubeconfig in JSON", "plain"),
]
FORMS += [(a, b) for a in CREDENTIALS for b in LAYOUTS if (a, b) not in FORMS]


def is_refused(credential, layout):
    """A pull secret is an exercise's usual answer, so it is only listed."""
    return not (credential == "registry" and layout in MANIFESTS)


def test_a_credential_is_recognized_in_any_layout():
    for credential, layout in FORMS:
        data = LAYOUTS[layout](CREDENTIALS[credential]).encode()
        assert is_key_data("a.yaml", data) == is_refused(credential, layout), (credential, layout)
        assert not is_key_data("a.yaml", data, known=[CREDENTIALS[credential]])
        other = CREDENTIALS["key"].replace(KEY_MARK, "AnotherKeyThatIsKnown")
        assert is_key_data("a.yaml", data, known=[other]) == is_refused(credential, layout)


@pytest.mark.parametrize("length", range(20, 26))
def test_a_short_value_is_decoded_whatever_follows_it(length):
    config = json.dumps({"auths": {"a.io": {"auth": encode(f"ada:{'p' * 20}")}}}).ljust(60 + length)
    manifest = f"data:\n  .dockerconfigjson: {encode(config)}\nkind: Secret\n"
    assert find_credentials(manifest) == {("registry login", "p" * 20)}


@pytest.mark.parametrize(
    "text",
    [
        textwrap.indent(KEY, "// "),
        '\\n" +\n  "'.join(KEY.splitlines()),
        KUBECONFIG.format(f"\n      {KEY_MARK}"),
        KUBECONFIG.format(KEY_MARK).replace("token:", "client-secret:"),
        f"[default]\naws_secret_access_key = {KEY_MARK}\nregion = a\n",
        f'boto3.client("s3", aws_secret_access_key="{KEY_MARK}")',
        f"export AWS_SECRET_ACCESS_KEY={KEY_MARK.ljust(40, 'a')}",
        f"env:\n- name: AWS_SECRET_ACCESS_KEY\n  value: '{KEY_MARK.ljust(40, 'a')}'\n",
    ],
)
def test_a_credential_is_found_in_code_and_in_rarer_fields(text):
    assert any(KEY_MARK in one.value for one in find_credentials(text))


@pytest.mark.parametrize(
    "text",
    [
        as_secret("stringData", as_block(KEY.replace(KEY_MARK, "..."))),
        as_secret("stringData", as_block(KEY.replace(KEY_MARK, "<your key here>"))),
        as_secret("data", encode("a password that is only a password")),
        KEY.replace("PRIVATE KEY", "CERTIFICATE"),
        'grep -- "-----BEGIN PRIVATE KEY-----" tls.key',
        KUBECONFIG.format("REDACTED"),
        KUBECONFIG.format("$TOKEN"),
        KUBECONFIG.format("null"),
        KUBECONFIG.format("") + "    username: ada\n",
        KUBECONFIG.format("$TOKEN") + "---\nkind: Secret\nstringData: {password: made-up}\n",
        "clusters: [{name: a}]\nusers:\n- name: ada\n  password: made-up\n",
        *(KEY.replace(KEY_MARK, one) for one in ("REDACTED", "X" * 24, "MIIEvQIBADANBgkqhkiG...")),
        'boto3.client("s3", aws_secret_access_key=os.environ["KEY"])',
        'boto3.client(\n    "s3",\n    aws_secret_access_key=secret,\n)',
        "AWS_SECRET_ACCESS_KEY: made-up",
        f"AWS_SECRET_ACCESS_KEY={'EXAMPLEKEY'.rjust(40, 'a')}",
        "## Secret access key\n\nFind it in the console, and keep it safe.",
        '{"auths": {"a.example": {}}, "credsStore": "desktop"}',
    ],
)
def test_what_only_resembles_a_key_is_accepted(text):
    assert not is_key_data("a.yaml", text.encode())


@pytest.mark.parametrize(("credential", "layout"), mark_others(FORMS, "sweep", keep=5))
def test_a_credential_in_any_layout_is_refused_or_listed(credential, layout):
    text, ada = LAYOUTS[layout](CREDENTIALS[credential]), Student("challenge")
    write({"beside.yaml": text, HOME / "inside.yaml": text})
    for name in ("beside.yaml", "inside.yaml"):
        ada.type(f"kubectl apply -f {name}; cp {name} /tmp/")
    tab = file_tabs.save_tab(ada.task.session, {"name": "tab.yaml", "text": text})
    included = find_names(learn.save_work("../work.zip").plain(), "Included")
    if is_refused(credential, layout):
        assert tab["error"] and not included
        assert not has_mark(Path("../work.zip").read_bytes(), KEY_MARK)
    else:
        assert all(name in included for name in ("beside.yaml", "inside.yaml", "tab.yaml"))
    if layout not in ("late", "old Mac"):
        ada.type(f"cat > /dev/null <<'END'\n{text}\nEND")
        assert ID in find_names(learn.save_work("../work.zip").plain(), "Included")


@pytest.mark.parametrize("name", ["mine.ipynb", "mine.py"])
def test_a_key_in_code_is_listed(name):
    code = f'import kubelab\nKEY = """{KEY}"""'
    cell = {"cell_type": "code", "source": code.splitlines(keepends=True), "outputs": []}
    write({name: json.dumps({"cells": [cell]}, indent=1) if name == "mine.ipynb" else code})
    Student("practice").type(CREATE)
    assert name in find_names(learn.save_work("../work.zip").plain(), "Included")


@pytest.mark.parametrize("source", ["terminal", "handout", "cluster", "statement"])
def test_a_manifest_may_have_a_key_of_the_terminal_or_the_pack(source):
    setup_key = KEY.replace(KEY_MARK, "TheKeyOfTheTasksSetup")
    task = TASK.replace("{nodes: 1}", "{nodes: 1, do: kubectl apply -f setup.yaml}")
    write({"week/one.yaml": task.replace("`s`.", "`s` with the password tall-grass.")})
    write({"week/setup.yaml": as_secret("data", encode(setup_key)).replace("name: s", "name: t")})
    ada = Student("challenge")
    ada.type(OPENSSL.format("/tmp/made.key"))
    keys = {"terminal": ada.task.journal.terminal.read_file("/tmp/made.key")}
    keys |= {"handout": PACK_KEY, "cluster": setup_key}
    if source == "statement":
        text = json.dumps({"auths": {"a.example": {"auth": encode("ada:tall-grass")}}})
    else:
        text = as_secret("data", encode(keys[source]))
    write({"beside.yaml": text, HOME / "inside.yaml": text})
    for name in ("beside.yaml", "inside.yaml"):
        assert text in ada.type(f"clear; cat {name}")
    assert not file_tabs.save_tab(ada.task.session, {"name": "tab.yaml", "text": text})["error"]
    report = learn.save_work("../work.zip", add=["week"]).plain()
    assert "week/setup.yaml" in zipfile.ZipFile("../work.zip").namelist()
    assert "inside.yaml" not in find_names(report, "Not included")


def test_the_workbench_shows_a_refusal():
    page = Page(Student("challenge").cluster.show())
    reply = page.ask("type", kind="feed", text="cat privkey.pem")
    assert "Nothing was run, because privkey.pem" in json.dumps(reply)


def test_a_key_that_an_incidents_view_has_read_is_not_recorded():
    incident = learn.incident(1)
    journal = get_journal(incident.cluster)
    repair = "kubectl set selector service quote-sdk app=quote-sdk"
    for line in ["cat privkey.pem prod.env", repair]:
        journal.type("feed", line, in_notebook=True)
    assert KEY_MARK in journal.screen and learn.check("incident 1", incident.cluster)
    assert check_reports()
    assert grade(load_assignment("incident 1").items[0], Path("../work.zip").read_bytes()) == 0.8


@pytest.mark.parametrize("line", mark_others(LINES, "sweep", keep=9))
def test_a_report_lists_a_password_exactly_if_the_work_has_it(line):
    ada = Student("challenge")
    assert not check_reports()
    ada.type(fill(line, "prod.env"))
    is_read = not any(word in line for word in ("=.", "cat *", "helm", "docker", "openssl rsa"))
    assert check_reports() or not is_read
    if ada.task.journal.done:
        ada.task.journal.undo()
    check_reports()


@pytest.mark.parametrize("seed", mark_others(range(30), "sweep", keep=3))
def test_the_reports_stay_true_whatever_the_student_does(seed):
    chance = random.Random(seed)
    ada = Student(HOSTS[seed % len(HOSTS)])
    for _ in range(10):
        name, dice = chance.choice(list(PLANTED)), chance.random()
        if dice < 0.55:
            ada.type(fill(chance.choice(LINES), name))
        elif dice < 0.65:
            shutil.copy(name, HOME)
            ada.type(f"cat {name}")
        elif dice < 0.75:
            ada.type(f"rm -f {name} *.txt")
        elif dice < 0.85:
            ada.type(CREATE)
            ada.task.check()
        else:
            ada.task.again()
            ada = Student(ada.host)
        ada.save_notebook()
        check_reports()


@pytest.mark.parametrize("host", HOSTS[:2])
@pytest.mark.parametrize("name", ["id_rsa", "start/sample.pem", "deep/notes.txt"])
def test_a_key_in_the_tasks_folder_is_neither_read_nor_replaced(host, name):
    ada = Student(host)
    write({HOME / name: KEY, HOME.parent / "privkey.pem": KEY, HOME / "big": KEY + "x" * 10**6})
    for _ in range(2):
        count = ada.type("clear").count("does not read")
        screen = ada.type(f"cat {name}") + ada.task.alert
        assert f"The task does not read {name}, because it holds a private key" in screen
        assert screen.count("does not read") > count and KEY_MARK not in screen
    ada.type(f"rm {name}; mkdir -p deep; {OPENSSL.format(name)}")
    ada.save_notebook()
    check_reports()
    assert (HOME / name).read_text() == KEY
    assert f"files/{name}" in find_names(learn.save_work("../a.zip").plain(), "Not included")


def test_the_editors_tabs_refuse_a_key_but_edit_the_packs_kubeconfig():
    session = Student("challenge").task.session
    assert "openssl req" in file_tabs.save_tab(session, {"name": "a.pem", "text": KEY})["error"]
    check_reports()
    text = KUBECONFIG.format("the-teachers-token") + "current-context: a\n"
    assert not file_tabs.save_tab(session, {"name": "start/config", "text": text})["error"]


@pytest.mark.parametrize("loses_marker", [False, True])
def test_the_keys_of_the_terminal_and_the_pack_are_work(loses_marker):
    ada = Student("practice")
    ada.type(OPENSSL.format("privkeypem/privkey.pem"))
    assert "secret/s-" in ada.type("kubectl apply -k privkeypem")
    assert "Included" not in learn.save_work("../work.zip").plain()
    key = (HOME / "privkeypem/privkey.pem").read_text()
    config = KUBECONFIG.format("the-teachers-token") + "current-context: edited\n"
    write({HOME / "start/config": config})
    if loses_marker:
        (HOME.parent / "kubelab-task.json").unlink()
    screen = Student("practice").type("cat privkeypem/privkey.pem start/*")
    assert key in screen and PACK_KEY in screen and config in screen
    assert "does not read" not in screen
    assert has_mark(open_buttons().save(), key.splitlines()[3])
    check_reports()


def test_a_pasted_key_is_reported():
    Student("practice").type(f"cat > /tmp/a <<EOF\n{PACK_KEY}EOF")
    assert (
        "a pasted key or login (in your work on week/one)" in learn.save_work("../work.zip").plain()
    )


def test_a_key_whose_text_was_pasted_is_not_called_omitted():
    Student("practice").type(f"cat > /tmp/a <<EOF\n{KEY}EOF")
    report = learn.save_work("../work.zip").plain()
    assert "privkey.pem" in find_names(report, "Included")
    assert "privkey.pem" not in find_names(report, "Not included")


@pytest.mark.parametrize("is_in_folder", [False, True])
def test_an_earlier_attempt_with_a_key_keeps_its_mark_until_it_is_erased(monkeypatch, is_in_folder):
    ada = Student("challenge")
    if is_in_folder:
        shutil.copy("privkey.pem", HOME)
    with monkeypatch.context() as earlier:
        earlier.setattr(DiskFolder, "is_foreign_key", lambda *_: False)
        ada.type(f"{CREATE} --from-file=privkey.pem --from-file=prod.env")
        assert ada.task.check()
    ada = Student("challenge")
    assert ada.task.check()
    ada.task.again()
    assert check_reports(has_key=True)
    (item,) = load_assignment(ID).items
    assert grade(item, Path("../work.zip").read_bytes()) == 1

    assert f'learn.erase_attempts("{ID}")' in learn.save_work("../work.zip").plain()
    (HOME / "privkey.pem").unlink(missing_ok=True)
    ada.type("echo mine > notes.txt")
    assert learn.erase_attempts(ID)
    ada.save_notebook()
    assert not check_reports()
    ada.type(CREATE)
    assert ada.task.check() and not check_reports()
    assert grade(item, Path("../work.zip").read_bytes()) == 1
    assert (HOME / "notes.txt").exists()


@pytest.mark.parametrize("host", HOSTS[:2])
def test_erasing_resets_an_open_task_but_not_the_cost_of_its_solution(host):
    ada = Student(host)
    for line in ("cat prod.env", "solution", "solution"):
        ada.type(line)
    assert check_reports() and learn.erase_attempts(ID)
    assert ENV_MARK not in ada.type(CREATE)
    ada = Student(host)
    assert ada.task.check() and not check_reports()
    assert grade(load_assignment(ID).items[0], Path("../work.zip").read_bytes()) == 0


@pytest.mark.parametrize("id", ["week/other", "", None, ["a"], "../.."])
def test_only_recorded_work_can_be_erased(id):
    assert "no recorded work" in learn.erase_attempts(id).plain()


def test_a_report_does_not_choose_which_task_to_erase():
    write({"week/two.yaml": TASK})
    for task in (ID, "week/two"):
        learn.practice(task).run_commands("cat prod.env")
    assert 'learn.erase_attempts("THAT TASK")' in learn.save_work("../work.zip").plain()


def test_erasing_keeps_predictions_hints_and_other_tasks():
    write({"week/two.yaml": TASK})
    other = learn.practice("week/two")
    other.run_commands(f"echo a > notes.txt\necho b > notes.txt\n{CREATE}\ncheck")
    Student("practice").type("cat prod.env")
    store = progress.get_progress_store()
    store.get_entry(ID).update(hints=2, key="a")
    store.get_entry("01.1").update(key="b", right=False)
    store.save()
    before = json.loads(Path(progress.FILE).read_text())["entries"]
    files = {one: one.read_bytes() for one in Path("my-tasks/week_two").rglob("*") if one.is_file()}
    assert learn.erase_attempts(ID) and not learn.erase_attempts("01.1")
    after = json.loads(Path(progress.FILE).read_text())["entries"]
    assert after.pop(ID).items() >= {"hints": 2, "key": "a"}.items()
    assert after == {name: entry for name, entry in before.items() if name != ID}
    assert files == {path: path.read_bytes() for path in files}


def test_erasing_keeps_the_files_that_only_the_progress_file_has(monkeypatch):
    Student("practice").type("cat prod.env; echo mine > notes.txt")
    # As on a computer to which only the progress file has been copied.
    shutil.rmtree("my-tasks")
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    assert learn.erase_attempts(ID)
    assert "mine" in Student("practice").type("cat notes.txt")
    assert not check_reports()


def test_a_link_never_reads_the_folder():
    playground = Playground(Cluster(1))
    playground.on_reset("week/one")
    state = playground.on_terminal("feed", ["cat privkey.pem prod.env"])
    data = json.dumps([state, playground.on_state()]).encode()
    assert b"cat privkey" in data and not (has_mark(data, KEY_MARK) or has_mark(data, ENV_MARK))


def test_a_key_is_read_outside_tasks():
    page = Page(Cluster(1).show())
    page.ask("type", kind="feed", text="cat privkey.pem")
    assert KEY_MARK in get_journal(page.live.root.cluster).screen
