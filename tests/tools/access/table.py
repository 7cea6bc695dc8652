"""The table of access: the commands, the roles, the ways to name a user, and a command's verdict.

Each role is bound to a user and a ServiceAccount of the role's name, and to the group `NAME-team`.
"""

from __future__ import annotations

import base64
import json
import re
from pathlib import Path

RECORDING = Path(__file__).with_name("verdicts.json")
NAMESPACE = "shop"
CONFIG_MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
EDITOR = "sed -i s/blue/green/"

# A command may change the ConfigMaps `scratch` and `new`, which are reset before it runs.
COMMANDS = (
    "get pods",
    "get pod web",
    "get pod other",
    "get pods -A",
    "get secrets",
    "get nodes",
    "get all",
    "get deployment web --subresource=scale",
    "get --raw /api/v1/namespaces/shop/secrets",
    "get pods -w --request-timeout=1s",
    "get pod web -w --request-timeout=1s",
    "events",
    "describe pod web",
    "describe pods",
    "describe deployment web",
    "describe replicaset cache",
    "describe statefulset db",
    "describe daemonset agent",
    "describe cronjob report",
    "describe service web",
    "describe ingress web",
    "describe pvc data",
    "describe serviceaccount view",
    "describe node node-1",
    "describe namespace shop",
    "logs web",
    "logs other",
    "logs deployment/web",
    "logs -l app=web",
    "exec web -- hostname",
    "exec other -- hostname",
    "exec deployment/web -- hostname",
    "attach web",
    "cp scratch.json web:/tmp/scratch.json",
    "cp web:/etc/hostname hostname",
    "port-forward web :80",
    "port-forward service/web :80",
    "debug other --image=busybox -- true",
    "create configmap new",
    "create -f new.json",
    "create deployment api --image=nginx --dry-run=server",
    "create job once --from=cronjob/report --dry-run=server",
    "create role reader --verb=get --resource=pods --dry-run=server",
    "create rolebinding reader --clusterrole=view --user=bo --dry-run=server",
    "create token view",
    "run once --image=busybox --dry-run=server",
    "expose deployment web --name=second --port=80 --dry-run=server",
    "autoscale deployment web --max=3 --cpu=50% --dry-run=server",
    "apply -f new.json",
    "apply -f scratch.json",
    "apply -f scratch.json --server-side --force-conflicts",
    "diff -f scratch.json",
    "replace -f scratch.json",
    "replace -f scratch.json --force --timeout=2s",
    "edit configmap scratch",
    'patch configmap scratch -p \'{"data":{"color":"red"}}\'',
    "label configmap scratch tier=web",
    "annotate configmap scratch note=new",
    "delete configmap scratch --timeout=2s",
    "delete configmap -l scratch --timeout=2s",
    "scale deployment web --replicas=1",
    "scale deployment web --current-replicas=1 --replicas=1",
    "set image deployment/web nginx=nginx:1.28 --dry-run=server",
    "set env deployment/web COLOR=red --dry-run=server",
    "set resources deployment/web --limits=cpu=1 --dry-run=server",
    "set serviceaccount deployment/web view --dry-run=server",
    "rollout status deployment/web --timeout=2s",
    "rollout history deployment/web",
    "rollout undo deployment/web --to-revision=1 --dry-run=server",
    "rollout restart deployment/idle",
    "wait pod/web --for=condition=Ready --timeout=2s",
    "cordon node-2 --dry-run=server",
    "uncordon node-3 --dry-run=server",
    "drain node-3 --force --dry-run=server",
    "taint node node-2 team=shop:NoSchedule --dry-run=server",
    "certificate approve request",
    "auth can-i create pods --subresource=exec",
    "auth can-i --list",
    "auth whoami",
    "auth reconcile -f role.json",
    "cluster-info",
    "api-resources",
    "api-versions",
    "explain pods",
    "version",
)


def rule(verbs, resources, names=""):
    named = {"resourceNames": names.split()} if names else {}
    return {"apiGroups": ["*"], "verbs": verbs.split(), "resources": resources.split(), **named}


# The rules of each role, or None for a built-in one.
ROLES = {
    "none": [],
    "view": None,
    "edit": None,
    "admin": None,
    "cluster-admin": None,
    "named": [
        rule("get list watch patch update delete", "pods deployments configmaps", "web scratch"),
        rule("create", "pods/exec", "web"),
    ],
    "exec": [rule("get", "pods"), rule("create", "pods/exec")],
    "logs": [rule("get list", "pods pods/log")],
    "forward": [rule("get", "pods"), rule("create", "pods/portforward pods/attach")],
    "scale": [rule("get", "deployments"), rule("patch", "deployments/scale")],
    "get-only": [rule("get", "*")],
    "no-watch": [rule("get list create update patch delete", "*")],
    "write-only": [rule("create update patch delete", "*")],
}
CLUSTER_WIDE = ("cluster-admin", "get-only", "no-watch", "write-only")

# The flags of each way to name a user. `{token}` is that of the role's ServiceAccount.
WAYS = {
    "as": "--as={role}",
    "as-group": "--as=bo --as-group=staff --as-group={role}-team",
    "token": "--token={token}",
    "user": "--user={role}",
    "context": "--context={role}",
    "kubeconfig": "--kubeconfig={role}.conf",
    "certificate": "--client-certificate={role}.crt --client-key=user.key",
    "user-with-as": "--user=as-{role}",
}


def list_cases():
    """Return each command with each role through `--as`, and with one role in each other way."""
    roles = list(ROLES)
    cases = []
    for row, command in enumerate(COMMANDS):
        cases += [(command, role, "as") for role in roles]
        for column, way in enumerate(list(WAYS)[1:]):
            cases.append((command, roles[(row + 2 * column) % len(roles)], way))
    return cases


def build_line(command, role, way, tokens):
    flags = WAYS[way].format(role=role, token=tokens[role])
    before, dashes, after = command.partition(" -- ")
    return f"{before} -n {NAMESPACE} {flags}{dashes}{after}"


def judge(command, code, out, err):
    """Return `allowed`, the verb and resource that were refused, or `failed`."""
    if command.startswith("auth can-i create"):
        return out.split()[0]
    # The recording's nodes have no kubelets, so a stream ends there once it has been authorized.
    if not code or "no preferred addresses found" in err or out.startswith("diff "):
        return "allowed"
    if refusals := re.findall(r'cannot (\w+) resource \\?"([\w/]+)', err):
        return "no " + " ".join(refusals[-1])
    return "escalates" if "not currently held" in err else "failed"


def manifest(api_version, kind, name, **fields):
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def config_map(name, color):
    labels = {"labels": {name: "yes"}}
    return manifest("v1", "ConfigMap", name, metadata=labels, data={"color": color})


def reset(send, command):
    """Restore the objects that a command may change. `send` takes a method, a path and a body."""
    if "scratch" in command or "new" in command:
        send("DELETE", f"{CONFIG_MAPS}/new")
        send("DELETE", f"{CONFIG_MAPS}/scratch")
        send("POST", CONFIG_MAPS, config_map("scratch", "blue"))


def pod_spec(node, **more):
    containers = [{"name": "nginx", "image": "nginx"}]
    return {"nodeSelector": {"kubernetes.io/hostname": node}, "containers": containers, **more}


def workload(kind, name, **spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": pod_spec("node-1")}
    spec |= {"selector": {"matchLabels": {"app": name}}, "template": template}
    return manifest("apps/v1", kind, name, spec=spec)


def list_objects(request):
    """Return the objects of the namespace and the roles. `request` is a CSR in PEM."""
    rbac = "rbac.authorization.k8s.io/v1"
    job = {"spec": {"template": {"spec": pod_spec("node-1", restartPolicy="Never")}}}
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    signing = {
        "request": base64.b64encode(request.encode()).decode(),
        "signerName": "example.com/signer",
        "usages": ["client auth"],
    }
    objects = [
        manifest("v1", "Pod", "web", spec=pod_spec("node-1")),
        manifest("v1", "Pod", "other", spec=pod_spec("node-3")),
        workload("Deployment", "web"),
        workload("Deployment", "idle", replicas=0),
        workload("ReplicaSet", "cache", replicas=0),
        workload("StatefulSet", "db", replicas=0),
        workload("DaemonSet", "agent"),
        manifest(
            "batch/v1",
            "CronJob",
            "report",
            spec={"schedule": "0 0 * * *", "suspend": True, "jobTemplate": job},
        ),
        manifest(
            "v1", "Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}
        ),
        manifest("networking.k8s.io/v1", "Ingress", "web", spec={"defaultBackend": backend}),
        manifest("v1", "PersistentVolumeClaim", "data", spec=claim),
        manifest("v1", "Secret", "password"),
        manifest("certificates.k8s.io/v1", "CertificateSigningRequest", "request", spec=signing),
        manifest(rbac, "Role", "viewer", rules=[rule("get", "pods")]),
    ]
    for role, rules in ROLES.items():
        subjects = [
            {"kind": "User", "name": role},
            {"kind": "Group", "name": f"{role}-team"},
            {"kind": "ServiceAccount", "name": role, "namespace": NAMESPACE},
        ]
        kind = "ClusterRoleBinding" if role in CLUSTER_WIDE else "RoleBinding"
        reference = {"apiGroup": rbac.partition("/")[0], "kind": "ClusterRole", "name": role}
        objects.append(manifest("v1", "ServiceAccount", role))
        objects.append(manifest(rbac, kind, f"table-{role}", roleRef=reference, subjects=subjects))
        if rules is not None:
            objects.append(manifest(rbac, "ClusterRole", role, rules=rules))
    return objects


def set_up(kubectl, sleep, folder, request):
    """Create everything as the administrator, and return each role's token."""
    objects = {"apiVersion": "v1", "kind": "List", "items": list_objects(request)}
    (folder / "objects.json").write_text(json.dumps(objects))
    kubectl(f"create namespace {NAMESPACE}")
    sleep(3)
    kubectl(f"create -n {NAMESPACE} -f objects.json")
    kubectl(f"rollout status -n {NAMESPACE} deployment/web")
    kubectl(f"set env -n {NAMESPACE} deployment/web REVISION=2")
    kubectl(f"rollout status -n {NAMESPACE} deployment/web")
    kubectl("cordon node-3")
    sleep(5)
    return {
        role: kubectl(f"create token -n {NAMESPACE} {role} --duration=24h").strip()
        for role in ROLES
    }


def build_files(config, tokens):
    """Return the files that the commands read, and the administrator's extended kubeconfig."""
    cluster, admin = config["clusters"][0]["name"], config["users"][0]["user"]
    rbac = "rbac.authorization.k8s.io/v1"
    files = {
        "scratch.json": config_map("scratch", "green"),
        "new.json": config_map("new", "green"),
        "role.json": manifest(
            rbac, "Role", "viewer", metadata={"namespace": NAMESPACE}, rules=[rule("get", "pods")]
        ),
    }
    users, contexts = list(config["users"]), list(config["contexts"])
    for role in ROLES:
        context = {"name": role, "context": {"cluster": cluster, "user": role}}
        contexts.append(context)
        users.append({"name": role, "user": {"token": tokens[role]}})
        users.append({"name": f"as-{role}", "user": {**admin, "as": role}})
        certificate = {"client-certificate": f"{role}.crt", "client-key": "user.key"}
        files[f"{role}.conf"] = {
            **config,
            "users": [{"name": role, "user": certificate}],
            "contexts": [context],
            "current-context": role,
        }
    texts = {name: json.dumps(contents) for name, contents in files.items()}
    return texts, {**config, "users": users, "contexts": contexts}
