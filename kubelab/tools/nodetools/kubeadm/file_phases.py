"""The phases that write a control plane node's certificates, kubeconfigs and manifests.

They need no running component. The contents come from `kubelab/node/kubeadm`.

Upstream: certs.go, kubeconfig.go, etcd.go and controlplane.go in cmd/kubeadm/app/cmd/phases/init.
"""

from __future__ import annotations

from functools import partial

from kubelab.api.command_line import NotSimulated
from kubelab.api.credentials import x509
from kubelab.network.addresses import is_address
from kubelab.node.kubeadm import certificates, manifests, packages
from kubelab.node.kubeadm.certificates import AUTHORITIES, CERTIFICATE_SPECS, USERS
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI
from kubelab.node.kubelet.static_pods import DIRECTORY as MANIFESTS
from kubelab.sim.kernel import to_datetime
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.workflow import Phase, Setup

PROGRAMS = {name: f"kube-{name}" for name in ("apiserver", "controller-manager", "scheduler")}
HEADINGS = {
    "certs": f'[certs] Using certificateDir folder "{PKI}"',
    "kubeconfig": f'[kubeconfig] Using kubeconfig folder "{KUBERNETES_DIR}"',
    "control-plane": f'[control-plane] Using manifest folder "{MANIFESTS}"',
}


def _has_key_pair(setup: Setup, name: str) -> bool:
    return bool(setup.read(f"{PKI}/{name}.crt") and setup.read(f"{PKI}/{name}.key"))


def create_certificate(name: str, setup: Setup) -> None:
    """Create a certificate or a CA with its key, unless a suitable one exists."""
    spec, now = CERTIFICATE_SPECS.get(name), to_datetime(setup.run.now)
    if spec and not _has_key_pair(setup, spec.authority):
        authority = spec.authority.replace("/", "-")
        raise build_exit_error(
            f"couldn't load CA certificate {authority}: couldn't load {spec.authority} "
            f"certificate authority from {PKI}"
        )
    names, path = certificates.get_subject_alt_names(name, setup.machine), f"{PKI}/{name}.crt"
    files = certificates.create_key_pair(name, setup.machine, now, setup.runtime.world.pki_seed)
    if existing := setup.read(path):
        try:
            known = x509.parse_certificate(existing).names
            is_own = x509.read_public_key(existing) == x509.read_public_key(files[path])
        except (ValueError, IndexError) as error:
            raise build_exit_error(f"failure loading {name} certificate: {error}") from None
        if not (spec or is_own):
            raise NotSimulated("a certificate authority of your own", f"Remove {path}.")
        if missing := [one for one in names if one not in known]:
            raise build_exit_error(
                f"certificate {name} is invalid: x509: certificate is valid for "
                f"{', '.join(known)}, not {missing[0]}"
            )
        what = "and key on disk" if spec else "authority"
        setup.print(f"[certs] Using existing {name} certificate {what}")
        return
    setup.write(files)
    setup.print(f'[certs] Generating "{name}" certificate and key')
    if names:
        hosts = " ".join(sorted(one for one in names if not is_address(one)))
        ips = " ".join(filter(is_address, names))
        setup.print(
            f"[certs] {name} serving cert is signed for DNS names [{hosts}] and IPs [{ips}]"
        )


def create_service_account_key(setup: Setup) -> None:
    if setup.read(f"{PKI}/sa.key"):
        setup.print('[certs] Using the existing "sa" key')
        return
    now, seed = to_datetime(setup.run.now), setup.runtime.world.pki_seed
    setup.write(certificates.create_key_pair("sa", setup.machine, now, seed))
    setup.print('[certs] Generating "sa" key and public key')


def create_kubeconfig(user: str, setup: Setup) -> None:
    if not _has_key_pair(setup, "ca"):
        raise build_exit_error(
            "the CA files do not exist, please run `kubeadm init phase certs ca` to generate it: "
            f"failed to load certificate: couldn't load the certificate file {PKI}/ca.crt: "
            f"open {PKI}/ca.crt: no such file or directory"
        )
    path = f"{KUBERNETES_DIR}/{user}.conf"
    if setup.read(path) == "":
        # A static pod that started too early has created the file for its volume.
        raise build_exit_error(
            f"failed to find CurrentContext in Contexts of the kubeconfig file {path}"
        )
    if setup.read(path):
        setup.print(f'[kubeconfig] Using existing kubeconfig file: "{path}"')
        return
    now, seed = to_datetime(setup.run.now), setup.runtime.world.pki_seed
    if user == "kubelet":
        credentials = packages.create_kubelet_credentials(setup.machine.name, now, seed)
        setup.write({certificates.KUBELET_CLIENT_CERT: credentials})
    setup.write({path: certificates.create_kubeconfig(user, setup.machine, now, seed)})
    setup.print(f'[kubeconfig] Writing "{user}.conf" kubeconfig file')


def create_manifest(program: str, setup: Setup) -> None:
    file = f"{program}.yaml"
    setup.write({f"{MANIFESTS}/{file}": manifests.create_manifests(setup.machine)[file]})
    if program == "etcd":
        setup.print(f'[etcd] Creating static Pod manifest for local etcd in "{MANIFESTS}"')
    else:
        setup.print(f'[control-plane] Creating static Pod manifest for "{program}"')


def _print_heading(group: str, setup: Setup) -> None:
    setup.print(HEADINGS[group])


PHASES: dict[str, Phase] = {
    "certs": partial(_print_heading, "certs"),
    **{
        f"certs/{name.replace('/', '-')}": partial(create_certificate, name)
        for ca in AUTHORITIES
        for name in (ca, *(key for key, spec in CERTIFICATE_SPECS.items() if spec.authority == ca))
    },
    "certs/sa": create_service_account_key,
    "kubeconfig": partial(_print_heading, "kubeconfig"),
    **{f"kubeconfig/{user}": partial(create_kubeconfig, user) for user in USERS},
    "etcd/local": partial(create_manifest, "etcd"),
    "control-plane": partial(_print_heading, "control-plane"),
    **{f"control-plane/{name}": partial(create_manifest, PROGRAMS[name]) for name in PROGRAMS},
}
