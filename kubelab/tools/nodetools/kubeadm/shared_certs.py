"""Passes the keys that all control plane nodes share through the Secret `kubeadm-certs`.

Upstream: cmd/kubeadm/app/phases/copycerts. It uses AES-GCM, which Python's standard library lacks,
so the Secret's values are not compatible with those of the real kubeadm.
"""

from __future__ import annotations

import base64
import hashlib
import hmac

from kubelab.api.objects import get
from kubelab.node.kubeadm import objects
from kubelab.node.kubeadm.certificates import AUTHORITIES
from kubelab.node.kubeadm.manifests import PKI
from kubelab.tools.nodetools.api_client import Server
from kubelab.tools.nodetools.kubeadm import api_phases, common, tokens
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.workflow import Setup
from kubelab.tools.nodetools.requests import ProgramRun

FILES = (*(f"{name}.{kind}" for name in AUTHORITIES for kind in ("crt", "key")), "sa.key", "sa.pub")
PLACE = 'in Secret "kubeadm-certs" in the "kube-system" Namespace'
TTL_SECONDS, TAG_BYTES = 7200, 32


def generate_key(run: ProgramRun) -> str:
    return hashlib.sha256(tokens.generate_token(run).encode()).hexdigest()


def print_key(run: ProgramRun, args: list[str]) -> int:
    """kubeadm certs certificate-key"""
    common.parse_flags(args, "")
    run.script.write(f"{generate_key(run)}\n")
    return 0


def _apply_keystream(key: bytes, tag: bytes, data: bytes) -> bytes:
    stream = hashlib.shake_256(key + tag).digest(len(data))
    return bytes(a ^ b for a, b in zip(data, stream, strict=True))


def upload(setup: Setup) -> None:
    run, options = setup.run, setup.options
    if "upload-certs" not in options:
        setup.print("[upload-certs] Skipping phase. Please see --upload-certs")
        return
    key, data = bytes.fromhex(options.get("certificate-key")), {}
    for file in FILES:
        plain = (setup.read(f"{PKI}/{file}") or "").encode()
        tag = hmac.digest(key, plain, "sha256")
        sealed = tag + _apply_keystream(key, tag, plain)
        data[file.replace("/", "-")] = base64.b64encode(sealed).decode()
    about = "Proxy for managing TTL for the kubeadm-certs secret"
    token = tokens.build_secret(run, tokens.generate_token(run), TTL_SECONDS, about, (), ())
    owner = api_phases.create_or_update(api_phases.connect(setup), token)
    api_phases.apply_objects(setup, objects.build_shared_certs_objects(data, owner))
    setup.print(f"[upload-certs] Storing the certificates {PLACE}")
    if "skip-certificate-key-print" not in options:
        setup.print("[upload-certs] Using certificate key:", key.hex())


def download(server: Server, setup: Setup) -> None:
    key, doing = bytes.fromhex(setup.options.get("certificate-key")), "error downloading certs: "
    if not key:
        return
    setup.print(f"[download-certs] Downloading the certificates {PLACE}")
    response = common.send_request(server, "GET", f"{tokens.SECRETS}/kubeadm-certs", None, doing)
    if not response.ok:
        expired = (
            'Secret "kubeadm-certs" was not found in the "kube-system" Namespace. This Secret '
            "might have expired. Please, run `kubeadm init phase upload-certs --upload-certs` on a "
            "control plane to generate a new one"
        )
        why = expired if response.status == 404 else response.message
        raise build_exit_error(f"{doing}error downloading the secret: {why}")
    for file in FILES:
        sealed = base64.b64decode(get(response.body, "data", file.replace("/", "-"), default=""))
        plain = _apply_keystream(key, sealed[:TAG_BYTES], sealed[TAG_BYTES:])
        if hmac.digest(key, plain, "sha256") != sealed[:TAG_BYTES]:
            raise build_exit_error(
                f"{doing}error decoding secret data with provided key: cipher: message "
                "authentication failed"
            )
        setup.write({f"{PKI}/{file}": plain.decode()})
    setup.print(f'[download-certs] Saving the certificates to the folder: "{PKI}"')
