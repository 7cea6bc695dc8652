"""`kubeadm token`, which manages the bootstrap tokens that nodes use to join.

Upstream: cmd/kubeadm/app/cmd/token.go and app/apis/bootstraptoken.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
import string
from collections.abc import Sequence
from typing import Any

from kubelab.api.command_line import Options
from kubelab.api.credentials import bootstraptokens as tokens
from kubelab.api.credentials import signing, x509
from kubelab.api.objects import Obj
from kubelab.node.kubeadm.objects import BOOTSTRAP_GROUP
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp
from kubelab.tools.kubectl.printers import tabwriter
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubeadm import common
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.requests import ProgramRun

SECRETS = "/api/v1/namespaces/kube-system/secrets"
USAGES = ("signing", "authentication")
TOKEN, ID = r"\\A([a-z0-9]{6})\\.([a-z0-9]{16})\\z", r"\\A([a-z0-9]{6})\\z"
GROUP = re.compile(r"system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]")
COLUMNS = ("TOKEN", "TTL", "EXPIRES", "USAGES", "DESCRIPTION", "EXTRA GROUPS")
LETTERS = string.ascii_lowercase + string.digits
DEFAULT_TTL = "24h0m0s"


def generate_token(run: ProgramRun) -> str:
    """Generate a random token."""
    rng = run.script.process.runtime.world.get_rng("kubeadm")

    def draw(count: int) -> str:
        return "".join(LETTERS[rng.random_uint64() % len(LETTERS)] for _ in range(count))

    return str(run.call_once(lambda: f"{draw(6)}.{draw(16)}"))


def build_secret(
    run: ProgramRun,
    token: str,
    ttl: float,
    description: str,
    usages: Sequence[str] = USAGES,
    groups: Sequence[str] = (BOOTSTRAP_GROUP,),
) -> Obj:
    """Return the Secret that stores a token."""
    token_id, _, secret = token.partition(".")
    data = {
        "token-id": token_id,
        "token-secret": secret,
        "description": description,
        "expiration": format_timestamp(run.now + round(ttl * SECOND)) if ttl else "",
        **{f"usage-bootstrap-{usage}": "true" for usage in usages},
        "auth-extra-groups": ",".join(groups),
    }
    encoded = {key: base64.b64encode(text.encode()).decode() for key, text in data.items() if text}
    metadata = Obj(name=f"{tokens.PREFIX}{token_id}", namespace=tokens.NAMESPACE)
    return Obj(
        apiVersion="v1", kind="Secret", type=tokens.TYPE, metadata=metadata, data=Obj(encoded)
    )


def create(run: ProgramRun, args: list[str]) -> int:
    """kubeadm token create [TOKEN]"""
    options = common.parse_flags(
        args,
        "certificate-key= description= dry-run groups= print-join-command ttl= usages=",
        operands=1,
    )
    token = options.operands[0] if options.operands else generate_token(run)
    if not tokens.TOKEN_PATTERN.fullmatch(token):
        raise build_exit_error(f'the bootstrap token "{token}" was not of the form "{TOKEN}"')
    ttl = common.parse_duration(options.get("ttl", DEFAULT_TTL), "ttl")
    usages, groups = (
        options.get_list("usages") or [*USAGES],
        options.get_list("groups") or [BOOTSTRAP_GROUP],
    )
    _validate_usages_and_groups(usages, groups)
    server, token_id = common.connect_as_admin(run, options), token.partition(".")[0]
    body = build_secret(run, token, ttl, options.get("description"), usages, groups)
    if "dry-run" in options:
        run.script.write(f"{token}\n")
        return 0
    response = common.send_request(server, "POST", SECRETS, body)
    if response.status == 409:
        raise build_exit_error(f'a token with id "{token_id}" already exists')
    if not response.ok:
        raise build_exit_error(response.message)
    key, output = options.get("certificate-key"), token
    if "print-join-command" in options:
        more = f" --control-plane --certificate-key {key}" if key else " "
        output = f"{join_command(server, token)}{more}"
    run.script.write(f"{output}\n")
    return 0


def _validate_usages_and_groups(usages: list[str], groups: list[str]) -> None:
    """Validate a token's usages and groups. Raises ProgramExit."""
    prefix = (
        f"bootstrapTokens.0.usages: Invalid value: {json.dumps(usages)}: invalid bootstrap token"
    )
    errors = [
        f"{prefix} usage string: {usage}, valid usage options: {','.join(USAGES)}"
        for usage in usages
        if usage not in USAGES
    ][:1]
    value = f"bootstrapTokens.0.groups: Invalid value: {json.dumps(groups)}: "
    if "authentication" not in usages:
        errors.append(
            f'{value}token groups cannot be specified unless --usages includes "authentication"'
        )
    for group in groups:
        if not GROUP.fullmatch(group):
            form = r"\Asystem:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]\z"
            errors.append(f'{value}bootstrap group "{group}" is invalid (must match {form})')
    if errors:
        raise build_exit_error(errors[0] if len(errors) == 1 else f"[{', '.join(errors)}]")


def upgrade_pins(pins: list[str], seed: int | str) -> list[str]:
    """Translate the hash that this cluster's CA had when its key had 32 primes.

    Recorded attempts and playground links contain pasted join commands, which must still replay.
    """
    keys = (signing.derive_pki_key("ca", one) for one in (signing.LegacySeed(seed), seed))
    old, new = (hashlib.sha256(signing.encode_public_key(key)).hexdigest() for key in keys)
    return [pin.replace(old, new) for pin in pins]


def compute_ca_cert_hash(authority: str) -> str:
    """Return the CA certificate hash that a joining node uses to verify the cluster."""
    return f"sha256:{hashlib.sha256(x509.read_public_key(authority)).hexdigest()}"


def join_command(server: api_client.Server, token: str) -> str:
    """Return the command to run on a machine so that it joins the cluster."""
    endpoint = server.url.partition("://")[2]
    pin = compute_ca_cert_hash((server.where.authority or b"").decode())
    return f"kubeadm join {endpoint} --token {token} --discovery-token-ca-cert-hash {pin}"


def _build_token_row(secret: Obj, now_ns: int) -> tuple[str, ...]:
    """Return the table row for a token."""
    until = tokens.get_field(secret, "expiration")
    left = max(tokens.get_remaining_ns(secret, now_ns) or 0, 0)
    usages = sorted(
        usage for usage in USAGES if tokens.get_field(secret, f"usage-bootstrap-{usage}")
    )
    named = [tokens.get_field(secret, name) for name in ("token-id", "token-secret")]
    return (
        ".".join(named),
        common.format_short_duration(left) if until else "<forever>",
        format_timestamp(parse_timestamp(until)) if until else "<never>",
        ",".join(usages) or "<none>",
        tokens.get_field(secret, "description") or "<none>",
        tokens.get_field(secret, "auth-extra-groups") or "<none>",
    )


def list_tokens(run: ProgramRun, args: list[str]) -> int:
    """kubeadm token list"""
    options = common.parse_flags(args, "output|o=")
    server, now = common.connect_as_admin(run, options), run.now
    secrets = common.request_or_fail(server, "GET", f"{SECRETS}?fieldSelector=type%3D{tokens.TYPE}")
    rows = [_build_token_row(secret, now) for secret in secrets["items"]]
    form = options.get_choice("output", ("text", "json"))
    if form == "json":
        run.script.write("".join(f"{json.dumps(_row_to_json(row), indent=4)}\n" for row in rows))
    elif rows:
        run.script.write(tabwriter.format_rows([COLUMNS, *rows], least=12))
    return 0


def _row_to_json(row: tuple[str, ...]) -> dict[str, Any]:
    token, _, until, usages, description, groups = row
    fields: dict[str, Any] = {
        "kind": "BootstrapToken",
        "apiVersion": "output.kubeadm.k8s.io/v1alpha3",
        "token": token,
        "description": description,
        "expires": until,
        "usages": usages.split(","),
        "groups": groups.split(","),
    }
    return {
        name: value
        for name, value in fields.items()
        if value not in ("<none>", "<never>", ["<none>"])
    }


def delete(run: ProgramRun, args: list[str]) -> int:
    """kubeadm token delete TOKEN…"""
    options: Options = common.parse_flags(args, "", operands=len(args))
    if not options.operands:
        raise build_exit_error(
            f'missing argument; \'token delete\' is missing token of form "{TOKEN}" or "{ID}"'
        )
    server = common.connect_as_admin(run, options)
    for word in options.operands:
        token_id = word.partition(".")[0]
        if not re.fullmatch(r"[a-z0-9]{6}", word) and not tokens.TOKEN_PATTERN.fullmatch(word):
            raise build_exit_error(f'given token didn\'t match pattern "{TOKEN}" or "{ID}"')
        prefix = f'failed to delete bootstrap token "{token_id}": '
        common.request_or_fail(
            server, "DELETE", f"{SECRETS}/{tokens.PREFIX}{token_id}", None, prefix
        )
        run.call_once(run.script.write, f'bootstrap token "{token_id}" deleted\n')
    return 0


def generate(run: ProgramRun, args: list[str]) -> int:
    """kubeadm token generate"""
    common.parse_flags(args, "")
    run.script.write(f"{generate_token(run)}\n")
    return 0
