"""Finds the manifest that runs a control plane program, and reads the settings in it.

Names do not matter to a program, so a renamed file, pod, container or volume has the same settings.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache, partial
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.formats.manifests import load_first_document
from kubelab.api.objects import EMPTY, Obj
from kubelab.api.release import PREVIOUS, SERIES
from kubelab.node.kubeadm import flags, manifests, packages, startup
from kubelab.node.runtime.filesystem.disk import Disk, normalize_path
from kubelab.node.runtime.host_shell import MANIFESTS
from kubelab.sim.records.differences import name_flags

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.runtime_service import Runtime

MOUNTS = "volumeMounts"
# The generated flags that only repeat their program's default.
DEFAULT_FLAGS = {"leader-elect": "true", "cluster-name": "kubernetes"}
VERSIONS = [f"v{version}" for versions in packages.RELEASES.values() for version in versions]


class Manifest(NamedTuple):
    """A static pod and the container of its program. `mounts` maps paths in it to the host's."""

    program: str
    path: str
    text: str
    pod: Obj
    name: str
    container: Obj
    argv: tuple[str, ...]
    mounts: Mapping[str, str]

    @property
    def image(self) -> str:
        return str(self.container.get("image") or "")

    @property
    def arguments(self) -> tuple[str, ...]:
        """The words after the command, or all of them if the command has been left out."""
        return self.argv if "".join(self.argv).startswith("-") else self.argv[1:]

    @property
    def has_program(self) -> bool:
        return _is_image_of(self.program, self.container)

    @property
    def release(self) -> str:
        """The Kubernetes version that has this image, or an empty string if it is unknown."""
        if self.program == "etcd":
            return next((one.version for one in SERIES if one.etcd_image == self.image), "")
        version = self.image.removeprefix(f"registry.k8s.io/{self.program}:")
        return version if version in VERSIONS else ""

    def invoke(self, runtime: Runtime) -> startup.Invocation:
        """Return what the program would see if it started now."""
        address = runtime.kernel.node_ip if self.pod["spec"].get("hostNetwork") else ""
        read = partial(self._read_mounted, runtime.disk)
        return startup.Invocation(self.program, self.arguments, read, address)

    def _read_mounted(self, disk: Disk, path: str) -> str | None:
        path = normalize_path(path)
        above = [mount for mount in self.mounts if f"{path}/".startswith(f"{mount}/")]
        mount = max(above, key=len, default="")
        return disk.text(self.mounts[mount] + path[len(mount) :]) if mount else None

    def list_settings(self, call: startup.Invocation) -> dict[str, object]:
        """Return the fields of the pod and of the container, and the flags, as one tree."""
        spec, words = self.pod["spec"], flags.join_values(self.program, self.arguments)
        fields = {**spec, **self.container}
        for name in ("name", "args", "volumes"):
            fields.pop(name, None)
        if "$(" in " ".join(words):
            # The variables take effect through the flags that refer to them.
            fields.pop("env", None)
        for mount in self.container.get(MOUNTS) or ():
            if mount.get("readOnly") and mount.get("mountPath") == call.flags.get("data-dir"):
                fields["readOnly"] = True
        defaults = {**DEFAULT_FLAGS, "secure-port": str(startup.PORTS.get(self.program))}
        return {
            **fields,
            "apiVersion": self.pod.get("apiVersion"),
            "securityContext": spec.get("securityContext"),
            "container": {"securityContext": self.container.get("securityContext")},
            "containers": len(spec["containers"]),
            "command": "".join(self.argv[:1]).removeprefix("/usr/local/bin/"),
            startup.ARGUMENTS: " ".join(word for word in words if not word.startswith("-")),
            MOUNTS: {**self.mounts, manifests.MINIKUBE_CERTS: None},
            **name_flags(defaults | call.flags),
        }


def get_usual_path(program: str) -> str:
    return f"{MANIFESTS}/{program}.yaml"


def _is_image_of(program: str, container: Obj) -> bool:
    return bool(re.search(rf"(^|/){program}([:@]|$)", str(container.get("image"))))


@lru_cache(maxsize=128)
def parse_manifest(program: str, path: str, text: str) -> Manifest | None:
    """Read a file as a program's manifest, or return None if it is not a valid Pod."""
    try:
        (pod,) = load_first_document(text)
        spec = pod["spec"]
        container = max(spec["containers"], key=partial(_is_image_of, program))
        argv = tuple(map(str, (*(container.get("command") or ()), *(container.get("args") or ()))))
        volumes = {one["name"]: one.get("hostPath") or EMPTY for one in spec.get("volumes") or ()}
        mounts = {}
        for mount in container.get(MOUNTS) or ():
            if host_path := volumes.get(mount["name"], EMPTY).get("path"):
                source = normalize_path(f"{host_path}/{mount.get('subPath') or ''}")
                mounts[normalize_path(mount["mountPath"])] = source
        name = str(pod["metadata"]["name"])
    except (ValueError, TypeError, LookupError, AttributeError):
        return None
    manifest = Manifest(program, path, text, pod, name, container, argv, mounts)
    return manifest if (pod.get("apiVersion"), pod.get("kind")) == ("v1", "Pod") else None


def find_manifest(runtime: Runtime, program: str) -> Manifest | None:
    """Return the manifest of the control plane's own instance of a program, if there is one."""
    files = runtime.disk.read_files(runtime.watched_path)
    # The kubelet skips hidden files, and of two files with the same pod, it runs the last.
    paths = [path for path in sorted(files, reverse=True) if path.rpartition("/")[2][0] != "."]
    parsed = (
        parse_manifest(program, path, str(files[path]))
        for path in paths
        if re.search(rf"(name|image)\W+(\S*/)?{program}\b", files[path])
    )
    candidates = [one for one in parsed if one and any(_rank(one))]
    return max(candidates, key=lambda one: -_rank(one).index(True), default=None)


def _rank(manifest: Manifest) -> tuple[bool, bool, bool]:
    """Return the signs that a pod is not an additional instance, the strongest first."""
    is_on_host = manifest.has_program and bool(manifest.pod["spec"].get("hostNetwork"))
    is_second_scheduler = manifest.program == "kube-scheduler" and any(
        word.startswith(("--config", "--secure-port")) for word in manifest.argv
    )
    return (
        manifest.name == manifest.program,
        manifest.path == get_usual_path(manifest.program),
        is_on_host and not is_second_scheduler,
    )


def get_generated(runtime: Runtime, manifest: Manifest) -> Manifest:
    """Return the manifest that kubeadm generates for this node, without any extra arguments.

    The version, the address ranges and etcd's members vary between clusters. They are taken from
    the manifest when it is first seen, which is after kubeadm wrote it or the cluster was opened.
    """
    program, path = manifest.program, get_usual_path(manifest.program)
    if path not in runtime.generated_files:
        given = manifest.invoke(runtime).flags
        names = ("initial-cluster", "initial-cluster-state") if program == "etcd" else ()
        machine = manifests.ControlPlaneNode(
            runtime.node,
            runtime.kernel.node_ip,
            (),
            given.get("cluster-cidr", ""),
            given.get("service-cluster-ip-range", ""),
            manifest.release or PREVIOUS.version,
            extra_args=tuple((program, name, given[name]) for name in names if name in given),
        )
        runtime.generated_files[path] = manifests.BUILDERS[program](machine)
    return parse_manifest(program, path, runtime.generated_files[path]) or manifest
