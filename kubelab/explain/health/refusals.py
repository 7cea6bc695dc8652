"""Put into words why the kubelet, the kernel or a program has refused what a container tried.

`TEXTS` has a row for each `Cause`, and endings and `diagnose` share it. In a row, the first
template whose key names a true value applies, and the key "" always does.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypeVar

from kubelab.api import quantity
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj, get, name_of, namespace_of
from kubelab.explain.sentences import shorten_note
from kubelab.node.runtime.filesystem.refusals import MAIN_COMMAND, Cause, LoginFault, is_limit
from kubelab.sim.records import internal_errors

Record = TypeVar("Record", bound=Mapping[str, Any])

MAX_SUBJECT_LENGTH = 60
# For each type of volume that holds an object's keys, its kind and the field with its name.
KEY_VOLUMES = {"configMap": ("ConfigMap", "name"), "secret": ("Secret", "secretName")}
LINE_ENDINGS = "has Windows line endings (CRLF), so each line ends with a stray character"
NOT_ON_NODE = (
    "{node} has no {node_path}, and a hostPath folder starts empty (create the file after "
    "`ssh {node}`)"
)
NEEDS_SHELL = "nothing interprets shell syntax in a command without sh -c"

TEXTS: dict[Cause, dict[str, str]] = {
    Cause.ROOT_IMAGE: {"": "runAsNonRoot is set without a runAsUser, and {subject} runs as root"},
    Cause.NAMED_USER: {
        "": "runAsNonRoot needs a numeric runAsUser, because the image only names its user, {user}"
    },
    Cause.ROOT_USER: {"": "runAsUser: 0 is root, which runAsNonRoot forbids"},
    Cause.READ_ONLY_ROOT: {
        "": "readOnlyRootFilesystem forbids writing {subject}, which is on no volume"
    },
    Cause.READ_ONLY_MOUNT: {
        "has_keys": "{subject} is on the mount of {volume}, which is always read-only",
        "": "{subject} cannot be written, because {mount} is mounted read-only",
    },
    Cause.NOT_PRIVILEGED: {"": "only a privileged container can write {subject}"},
    Cause.FILE_MODE: {
        "is_host_path": "it runs as user {uid}, but the hostPath {subject} {ownership}, and "
        "fsGroup does not apply to a hostPath",
        "has_keys": "it runs as user {uid}, but {subject} {ownership} (see defaultMode and "
        "fsGroup)",
        "": "it runs as user {uid}, but {subject} {ownership}",
    },
    Cause.MISSING_CAPABILITY: {
        "": "the container lacks the capability {capability}, which even root needs for {subject}"
    },
    Cause.NOT_ROOT: {
        "": "it runs as user {uid}, and only root has the capability {capability} for {subject}"
    },
    Cause.VOLUME_FULL: {"": "{subject} does not fit into {mount}, which holds only {size}"},
    Cause.MEMORY_LIMIT: {
        "is_path": "{subject} is kept in memory, so it counts toward the memory limit of {size}",
        "": "{subject} does not fit into the memory limit of {size}",
    },
    Cause.REFUSES_ROOT: {
        "": "{subject} refuses to run as root, and command replaces the entrypoint that would "
        "switch users (use args)"
    },
    Cause.DIRECTORY_NOT_EMPTY: {
        "": "a new database needs an empty directory, but {subject} contains {contents}"
    },
    Cause.NOT_INITIALIZED: {
        "": "{subject} has no database, because command replaces the entrypoint that creates one "
        "(use args)"
    },
    Cause.WRONG_OWNER: {"": "it runs as user {uid} and must own {subject}, but user {user} does"},
    Cause.NOT_FOUND: {
        "has_return": f"the script {LINE_ENDINGS}",
        "is_interpreter": "the #! line of {script} names {subject}, which the image does not have",
        "is_builtin": "{subject} is built into a shell, and this command runs without sh -c",
        "is_option": "{subject} is run as the program, because command replaces the image's "
        "entrypoint (options belong in args)",
        "is_line": "“{subject}” is taken as the name of one program, because each word of a "
        "command must be an item of its own",
        "is_syntax": f"“{{subject}}” is taken as a program, because {NEEDS_SHELL}",
        "volume": "{volume} is mounted on {mount}, and has no file for {subject}",
        "": "the image has no program {subject}",
    },
    Cause.NOT_ON_PATH: {"": "the container's PATH does not lead to {path}"},
    Cause.HIDDEN_BY_MOUNT: {
        "node_path": NOT_ON_NODE,
        "": "the volume that is mounted on {mount} hides the image's {path}",
    },
    Cause.DIRECTORY: {
        "is_sub_path": "{subject} is a directory, because its subPath names no file of {volume}",
        "is_mount": "{subject} is a directory, because a mount without subPath is a whole volume",
        "": "{subject} is a directory, not a program",
    },
    Cause.NOT_EXECUTABLE: {
        "has_keys": "{path} is not executable, because {volume} is mounted without defaultMode: "
        "0755",
        "": "{path} is not executable (chmod +x)",
    },
    Cause.NO_SHEBANG: {"": "the script {path} does not start with a #! line, such as #!/bin/sh"},
    Cause.WINDOWS_LINE_ENDINGS: {"": f"{{path}} {LINE_ENDINGS}"},
    Cause.MISSING_VARIABLE: {"": "a new database needs the variable {subject}, which is not set"},
    Cause.MISSING_FILE: {
        "has_space": "“{subject}” is taken as the name of a file, because no -c comes before it",
        "node_path": NOT_ON_NODE,
        "volume": "{volume} is mounted on {mount}, and has no file for {subject}",
        "": "the container has no file {subject}",
    },
    Cause.REJECTED_FILE: {
        "volume": "{program} rejects {subject}, which comes from {volume}",
        "": "{program} rejects {subject}",
    },
    Cause.MOUNT_MISMATCH: {
        "is_directory": "the mount puts a file on {subject}, which is a directory in the image",
        "is_sub_path": "the subPath for {subject} names no file of {volume}, so a directory is "
        "mounted on a file",
        "": "{subject} is a file in the image, and a mount without subPath is a directory",
    },
    Cause.PORT_IN_USE: {
        "holder": "container {holder} already listens on port {subject}, and the containers of a "
        "pod share their ports",
        "has_host_network": "the pod sets hostNetwork: true, and on its node "
        "another process already listens on port {subject}",
        "": "another process already listens on port {subject}",
    },
    Cause.IN_BACKGROUND: {
        "": "{subject} goes into the background, and a container ends when its main process does"
    },
    Cause.INTERNAL_ERROR: {"": internal_errors.CAUSE},
    Cause.NO_INPUT: {
        "": "it only runs {subject}, which has no input and exits at once, and restartPolicy "
        "Always restarts it"
    },
    Cause.DENIED_BY_RULE: {"": "the rule `{rule}` in nginx's configuration forbids {subject}"},
    Cause.NO_INDEX: {
        "node_path": NOT_ON_NODE,
        "volume": "{volume} is mounted on {mount}, and has no file for {path}",
        "": "the server has no file {path}, and does not list directories",
    },
    Cause.PLAIN_HTTP: {"": "the probe has scheme: HTTPS, but port {port} serves plain HTTP"},
    Cause.NEEDS_TLS: {"": "port {port} serves HTTPS, but the probe lacks scheme: HTTPS"},
    Cause.OLD_DATA_DIRECTORY: {
        "": "the image of PostgreSQL 18 refuses a volume on {subject} (mount it on "
        "/var/lib/postgresql)"
    },
    Cause.OTHER_VERSION: {
        "": "its data is from PostgreSQL {subject}, which version {version} cannot open (go back "
        "to {subject}, and upgrade with a dump)"
    },
    Cause.LOGIN_REFUSED: {
        LoginFault.IGNORED_PASSWORD: "{server} ignores the new {variable}, and keeps the password "
        "that its disk was created with (change it with {statement})",
        LoginFault.IGNORED_USER: "the disk of {server} was created without the user {subject}, "
        "and its variables apply only to an empty disk",
        LoginFault.IGNORED_DATABASE: "the disk of {server} was created without the database "
        "{subject}, and its variables apply only to an empty disk",
        LoginFault.FIRST_PASSWORD: "{server} expects the password that its disk was created with",
        LoginFault.ALTERED_PASSWORD: "{server} expects the password that a statement has set",
        LoginFault.WRONG_PASSWORD: "{server} expects the password that it was started with",
        LoginFault.WHITESPACE: "the password differs from that of {server} by a newline or a "
        "space at one end",
        LoginFault.NO_PASSWORD: "{server} expects a password, and the client sends none",
        LoginFault.NEEDLESS_PASSWORD: "the client sends a password, and {server} has none",
        LoginFault.UNKNOWN_USER: "{server} has no user {subject}",
        LoginFault.UNKNOWN_DATABASE: "{server} has no database {subject}",
        LoginFault.AUTH_SOURCE: "{server} has the user {subject} in the database admin, and the "
        "URL lacks authSource=admin",
        LoginFault.OTHER_PROTOCOL: "{server} is {subject}, which the URL's scheme does not match",
        "": "{server} refuses the login",
    },
    Cause.STAND_IN: {"": "kubelab runs only a stand-in for {subject}"},
    Cause.SKIPPED: {"": "kubelab did not run {subject}"},
    Cause.GUESSED: {"": "kubelab only guesses from its name what {subject} runs"},
    Cause.UNKNOWN_SITE: {"": "kubelab's internet has only example.com, and not {subject}"},
    Cause.UNKNOWN_STORAGE: {"": "kubelab has no {subject} storage"},
    Cause.UNKNOWN_IMAGE: {"": "kubelab only guesses from its name that {subject} is missing"},
    Cause.UNREAD_FILE: {"": "kubelab does not read {subject}"},
    Cause.UNKNOWN_FILE: {"": "kubelab does not know whether the real image has {subject}"},
    Cause.UNKNOWN_NODE_FILE: {"": "kubelab does not simulate the node's {subject}"},
    Cause.UNKNOWN_OWNER: {"": "kubelab does not know what user {uid} may write in the real image"},
    Cause.UNWRITTEN_FILE: {
        "": "kubelab does not simulate all of container {writer}, which may write {subject}"
    },
    Cause.UNKNOWN_ACCOUNT: {
        "": "kubelab does not know whether the real image has the account {subject}"
    },
}


def describe_refusal(refusal: Mapping[str, Any], pod: Obj = EMPTY) -> str:
    """Return the cause of a recorded refusal as a clause. The pod adds the names of its volumes."""
    values = {**refusal, **_describe_subject(refusal), **_describe_volume(refusal, pod)}
    values.setdefault("server", "the database")
    if (owner := refusal.get("owner")) is not None:
        user = values["user"] = owner if isinstance(owner, int) else owner[0]
        name = f"user {user}" if user else "root"
        values["ownership"] = f"belongs to {name} with mode {refusal.get('mode', 0) & 0o7777:o}"
    size = refusal.get("size_bytes") or refusal.get("limit_bytes") or 0
    values |= {
        "size": quantity.format_quantity(size, quantity.BINARY),
        "has_host_network": get(pod, "spec", "hostNetwork"),
        "contents": ", ".join(refusal.get("names", ())),
    }
    row = TEXTS[Cause(refusal["cause"])]
    text = next(text for key, text in row.items() if not key or values.get(key)).format_map(values)
    return f"{text}, so a real cluster may differ" if is_limit(refusal) else text


def _describe_subject(refusal: Mapping[str, Any]) -> dict[str, object]:
    subject, caller = refusal["subject"], refusal.get("caller")
    if interpreter := refusal.get("interpreter"):
        return {"is_interpreter": True, "script": subject, "subject": interpreter}
    # What a shell has looked up has already been split into words.
    is_direct = not caller and not refusal.get("in_shell")
    return {
        "subject": shorten_note(subject, MAX_SUBJECT_LENGTH),
        "has_return": "\r" in subject,
        "has_space": " " in subject,
        "is_path": subject.startswith("/"),
        "is_interpreter": caller in ("kernel", "env"),
        "is_option": is_direct and subject.startswith("-") and refusal.get("is_main"),
        "is_line": not refusal.get("in_shell") and " " in subject,
        "is_syntax": is_direct and any(one in subject for one in "$=;|&"),
    }


def _describe_volume(refusal: Mapping[str, Any], pod: Obj) -> dict[str, object]:
    """Describe the volume that a refusal's path is on, if any."""
    path = refusal.get("path") or refusal.get("mount") or refusal["subject"]
    containers = (
        *get(pod, "spec", "initContainers", default=()),
        *get(pod, "spec", "containers", default=()),
    )
    mounts = [
        mount
        for container in containers
        if container["name"] == refusal.get("container")
        for mount in container.get("volumeMounts") or ()
        if f"{path}/".startswith(f"{mount['mountPath'].rstrip('/')}/")
    ]
    if not mounts:
        return {}
    mount = max(mounts, key=lambda one: len(one["mountPath"]))
    volumes = get(pod, "spec", "volumes", default=())
    volume = next((one for one in volumes if one["name"] == mount["name"]), EMPTY)
    names = [
        f"{kind} {volume[field].get(key)}"
        for field, (kind, key) in KEY_VOLUMES.items()
        if field in volume
    ]
    is_mount = mount["mountPath"].rstrip("/") == path
    return {
        "volume": names[0] if names else f"volume {mount['name']}",
        "mount": mount["mountPath"],
        "has_keys": bool(names) or "projected" in volume,
        "is_host_path": "hostPath" in volume,
        "is_mount": is_mount,
        "is_sub_path": is_mount and bool(mount.get("subPath")),
    }


def choose_probe_cause(
    refusal: Record | None, gap: Record | None, *, has_ports: bool
) -> Record | None:
    """Choose between a server's refusal of a probe and what its container does not simulate."""
    # A stand-in answers every probe that reaches it.
    if gap is None or gap["cause"] == Cause.STAND_IN:
        return refusal
    if gap["cause"] in (Cause.GUESSED, Cause.UNREAD_FILE):
        return gap
    # A step that was skipped may be the one that starts the server.
    return refusal or (None if has_ports else gap)


def find_gap(cluster: ClusterLike, pod: Obj, container: str) -> Obj | None:
    """Return what kubelab has not simulated in a container's latest run."""
    runtime = cluster.world.components.get(f"runtime/{get(pod, 'spec', 'nodeName')}")
    if runtime is None or cluster.imported is not None:
        return None
    status = runtime.find(namespace_of(pod), name_of(pod), container)
    process = runtime.containers[status.id].process if status else None
    return Obj(process.gap, container=container) if process and process.gap else None


def find_refusal(
    cluster: ClusterLike, pod: Obj, container: str, command: tuple[str, ...] = MAIN_COMMAND
) -> Obj | None:
    """Return what has ended a container's latest run, or has failed a probe's or hook's command."""
    runtime = cluster.world.components.get(f"runtime/{get(pod, 'spec', 'nodeName')}")
    for previous in (False, True) if runtime and cluster.imported is None else ():
        status = runtime.find(namespace_of(pod), name_of(pod), container, previous=previous)
        if status is None:
            continue
        refusals: dict[tuple[str, ...], Obj | None] = runtime.containers[status.id].refusals
        # A run that has yet to end, or to be probed, says nothing.
        if command in refusals:
            return refusals[command]
    return None
