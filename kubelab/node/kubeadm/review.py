"""Compares a control plane node's manifests, kubeconfigs and certificates with the generated ones.

The comparison runs whenever files may have changed, so that a notice appears at the command that
made the edit. A program that fails then attaches its error to the differences that caused it.

See also: `docs/reference/kubeadm.md`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING

from kubelab.api.credentials import clientcmd, signing, x509
from kubelab.api.formats.manifests import load_configuration
from kubelab.node.kubeadm import certificates, flag_effects, manifest_reader, startup
from kubelab.node.kubeadm.manifest_reader import MOUNTS, Manifest
from kubelab.node.kubeadm.manifests import BUILDERS, KUBERNETES_DIR, PKI
from kubelab.node.kubeadm.startup import Failure, Invocation
from kubelab.node.runtime import images
from kubelab.sim.records.differences import (
    CONTENTS,
    DATA,
    EMPTY_DATA,
    Difference,
    blame,
    compare_settings,
)

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.runtime_service import Runtime

# The fields that the kubelet and the runtime apply, as for any other pod.
POD_FIELDS = (
    "apiVersion", "kind", "command", startup.ARGUMENTS, MOUNTS, "containers", "initContainers",
    "hostNetwork", "hostAliases", "dnsPolicy", "imagePullPolicy", "lifecycle", "livenessProbe",
    "readinessProbe", "startupProbe", "ports", "priority", "priorityClassName", "nodeSelector",
    "resources.requests", "restartPolicy", "terminationGracePeriodSeconds", "tolerations",
    "activeDeadlineSeconds", "affinity", "readinessGates", "runtimeClassName", "readOnly",
    "securityContext.runAsNonRoot", "container.securityContext.runAsNonRoot",
)  # fmt: skip
# Programs check that these files are valid, but then use the keys that follow from the seed.
UNUSED_KEYS = ("sa.", "front-proxy-", "etcd/peer.", "etcd/ca.key")
# The CAs whose keys only kubeadm needs.
OFFLINE_AUTHORITIES = {"etcd": "etcd/ca", "kube-apiserver": "front-proxy-ca"}


def review_node(runtime: Runtime) -> None:
    """Record the differences of all four programs."""
    for program in BUILDERS if runtime.control_plane_slot else ():
        review_program(runtime, program)


def review_program(runtime: Runtime, program: str, *, is_starting: bool = False) -> list[str]:
    """Record a program's differences, and return its notices. A start clears earlier errors."""
    known = runtime.world.differences.get(program, runtime.node)
    errors = {} if is_starting else {(d.file, d.setting, d.actual): d.error for d in known}
    differences = []
    for one in _compare(runtime, program):
        error = errors.get((one.file, one.setting, one.actual))
        differences.append(one._replace(error=error, is_simulated=True) if error else one)
    differences += (one for one in known if one.setting in (DATA, EMPTY_DATA))
    return _record(runtime, program, differences)


def record_failure(runtime: Runtime, program: str, failure: Failure) -> None:
    """Attach an error to the differences that have caused it. An empty error clears it."""
    known = runtime.world.differences.get(program, runtime.node)
    _record(runtime, program, _blame(list(known), failure))


def record_data(runtime: Runtime, *differences: Difference) -> None:
    """Replace what is recorded about etcd's database."""
    known = runtime.world.differences.get("etcd", runtime.node)
    others = [one for one in known if one.setting not in (DATA, EMPTY_DATA)]
    _record(runtime, "etcd", [*others, *differences])


def forget_node(runtime: Runtime) -> None:
    """Forget everything that was generated for a node, because kubeadm has reset it."""
    runtime.generated_files = {}
    record_data(runtime)


def _record(runtime: Runtime, program: str, differences: list[Difference]) -> list[str]:
    world = runtime.world
    return world.differences.record(world.current, program, runtime.node, differences)


def _blame(differences: list[Difference], failure: Failure) -> list[Difference]:
    """Attach a failure to its sources, and to the mounts that provide their files."""
    paths = [f"{MOUNTS}.{source}/" for source in failure.sources]
    mounts = [
        one.setting
        for one in differences
        if any(path.startswith(f"{one.setting}/") for path in paths)
        and (one.generated is not None or failure.is_missing_file)
    ]
    return blame(differences, failure.error, *failure.sources, *mounts)


def _compare(runtime: Runtime, program: str) -> list[Difference]:
    node, usual_path = runtime.node, manifest_reader.get_usual_path(program)
    manifest = manifest_reader.find_manifest(runtime, program)
    if manifest is None:
        if usual_path not in runtime.generated_files:
            return []
        text = runtime.disk.text(usual_path)
        if text is not None and manifest_reader.parse_manifest(program, usual_path, str(text)):
            # The kubelet looks elsewhere, which is a difference of its own.
            return []
        state = None if text is None else "invalid"
        error = f"{usual_path} {'is not a valid Pod' if state else 'does not exist'}"
        return [Difference(program, node, usual_path, CONTENTS, "a Pod", state, error=error)]
    generated = manifest_reader.get_generated(runtime, manifest)
    call, original = manifest.invoke(runtime), generated.invoke(runtime)
    differences = list(_compare_files(runtime, original))
    if runtime.disk.text(usual_path) not in (None, manifest.text):
        # A copy beside the manifest hides the edits to it. A real kubelet may run either one.
        paths = usual_path, manifest.path
        differences.append(Difference(program, node, usual_path, "file", *paths, False))
    if manifest.text != generated.text:
        simulated = (*POD_FIELDS, *flag_effects.list_simulated_flags(call))
        settings = generated.list_settings(original), manifest.list_settings(call)
        differences += compare_settings(program, node, manifest.path, *settings, simulated)
        differences = [_check_image(one, manifest) for one in differences]
        differences += (
            Difference(program, node, manifest.path, f"the plugin {name}", None, "set", False)
            for name in flag_effects.list_ignored_plugins(runtime.world, call)
        )
    if program in startup.CLIENTS:
        differences += _compare_client_files(runtime, call)
    if program == "kube-apiserver" and differences:
        differences += _compare_kubelet_user(runtime, call)
    # A setting that will stop the program has an effect.
    for failure in call.iter_failures() if differences else ():
        differences = _blame(differences, failure._replace(error=""))
    return differences


def _compare_kubelet_user(runtime: Runtime, call: Invocation) -> Iterator[Difference]:
    """Name another user in a trusted certificate, because kubelets do not authorize their peer."""
    flag, authority = "kubelet-client-certificate", str(runtime.disk.text(f"{PKI}/ca.crt") or "")
    generated = "kube-apiserver-kubelet-client"
    for text in x509.split_certificates(call.read_flag(flag))[:1]:
        user = dict(x509.parse_certificate(text).subject).get("CN", "")
        if user != generated and not x509.verify_client(text, authority):
            path = call.flags[flag]
            yield Difference(call.program, runtime.node, path, "the user", generated, user, False)


def _check_image(difference: Difference, manifest: Manifest) -> Difference:
    if difference.setting != "image":
        return difference
    try:
        images.fetch_image(manifest.image)
    except (images.InvalidName, images.PullError):
        return difference._replace(is_simulated=True, error=f"cannot pull {manifest.image}")
    if not manifest.has_program:
        error = f"the image {manifest.image} does not contain {manifest.program}"
        return difference._replace(is_simulated=True, error=error)
    return difference._replace(is_simulated=bool(manifest.release))


def _compare_files(runtime: Runtime, original: Invocation) -> Iterator[Difference]:
    """Compare the certificates and keys that a program's generated flags name."""
    paths = [original.flags[name] for name in startup.PEM_FLAGS if name in original.flags]
    authority = OFFLINE_AUTHORITIES.get(original.program)
    if authority and runtime.disk.is_file(f"{PKI}/{authority}.crt"):
        paths.append(f"{PKI}/{authority}.key")
    for path in dict.fromkeys(paths):
        file, text = path.removeprefix(f"{PKI}/"), runtime.disk.text(path)
        if text is None or not _is_generated(file, str(text), runtime.world.pki_seed):
            values = f"kubeadm's {file}", None if text is None else _describe_pem(str(text))
            is_simulated = not file.startswith(UNUSED_KEYS)
            yield Difference(original.program, runtime.node, path, CONTENTS, *values, is_simulated)


def _is_generated(file: str, text: str, seed: object) -> bool:
    """Check whether a file has the key that kubeadm gave it, which a renewal keeps."""
    name, _, extension = file.rpartition(".")
    public_key = signing.encode_public_key(certificates.derive_private_key(name, seed))
    if extension == "crt":
        return [*map(x509.read_public_key, x509.split_certificates(text))] == [public_key]
    kind = "PUBLIC" if extension == "pub" else "PRIVATE"
    return x509.has_public_key(x509.read_key(text, kind), public_key)


def _describe_pem(text: str) -> str:
    has_key = x509.read_key(text) or x509.read_key(text, "PUBLIC")
    return x509.describe_certificates(text) or ("another key" if has_key else "invalid")


def _compare_client_files(runtime: Runtime, call: Invocation) -> Iterator[Difference]:
    """Compare the kubeconfig in use, and the scheduler's configuration file."""
    program, node, path = call.program, runtime.node, ""
    with suppress(ValueError):
        path = call.get_kubeconfig_path()
        if config := load_configuration(call.read_flag("config")):
            yield from compare_scheduler_configuration(node, call.flags["config"], config)
    usual_path = f"{KUBERNETES_DIR}/{program.removeprefix('kube-')}.conf"
    try:
        actual = clientcmd.summarize(clientcmd.load_client_config(call.read, path or usual_path))
    except clientcmd.KubeconfigError:
        # If the container sees another file, the flag or the mount is what differs.
        if path == usual_path and (text := runtime.disk.text(path)) == call.read(path):
            state = "invalid" if text else None
            yield Difference(program, node, path, CONTENTS, "a kubeconfig", state)
        return
    authority = certificates.AUTHORITIES["ca"]
    generated = {
        "server": f"https://{runtime.kernel.node_ip}:6443",
        "certificate-authority": f"CN={authority} issued by {authority}",
        "client-certificate": f"CN=system:{program} issued by {authority}",
    }
    simulated = [field for field in clientcmd.SIMULATED_FIELDS if field != "tokenFile"]
    yield from compare_settings(program, node, path or usual_path, generated, actual, simulated)


def compare_scheduler_configuration(
    node: str, path: str, config: Mapping[str, object], *more_fields: str
) -> list[Difference]:
    """Compare a scheduler's configuration file with the defaults, which it may leave out."""
    fields = (*flag_effects.SCHEDULER_FIELDS, *more_fields)
    defaults = {"leaderElection": {"leaderElect": True}}
    differences = compare_settings("kube-scheduler", node, path, defaults, config, fields)
    headers = ("apiVersion", "kind")
    return [one for one in differences if one.actual is not None and one.setting not in headers]
