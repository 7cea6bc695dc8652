"""Changes and removes every flag and file that kubeadm generates for the control plane."""

import re
from functools import partial

import pytest

from kubelab import Cluster
from kubelab.node.kubeadm import certificates, manifests
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI
from kubelab.sim.kernel import EPOCH_NS, to_datetime
from kubelab.sim.records.differences import EMPTY_DATA
from tests.node.kubeadm.clusters import FIRST, create_cluster, run
from tests.node.kubeadm.edits import (
    NOTICE,
    Edit,
    check_edit,
    get_healthy_cluster,
    kubectl,
    list_symptoms,
    sample,
    wait_until_healthy,
)
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

MANIFESTS = f"{KUBERNETES_DIR}/manifests"
MACHINE = manifests.ControlPlaneNode(FIRST, "192.168.0.2", ((FIRST, "192.168.0.2"),))
API, MANAGER, SCHEDULER = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
CLIENT = f"{PKI}/etcd/healthcheck-client"
ETCDCTL = f"etcdctl --cacert {PKI}/etcd/ca.crt --cert {CLIENT}.crt --key {CLIENT}.key"
STOP_ALL, START_ALL = f"mv {MANIFESTS}/* /opt; sleep 30", f"mv /opt/*.yaml {MANIFESTS}"
# Removing one of these changes nothing, because it repeats the program's default.
DEFAULTS = ("leader-elect", "cluster-name", "secure-port")


def sed(program, script):
    return f"sed -i '{script}' {MANIFESTS}/{program}.yaml"


def add_flag(program, flag):
    return sed(program, f"/^    - {program}$/a\\    - {flag}")


def restart(*programs):
    listed = "; ".join(f"crictl ps -q --name {program}" for program in programs)
    return f"for id in $({listed}); do crictl stop $id; done"


def shell(command, c):
    return c.shell(FIRST, command)


def join_node(c):
    name = c.add_machine()
    c.shell(name, run(c, "kubeadm token create --print-join-command"))
    c.run(10)
    return kubectl(c, f"get node {name} -o jsonpath={{.spec.podCIDR}}")


def create_service(c):
    return kubectl(c, "create service clusterip a --tcp=80 --clusterip=10.96.7.7")


def read_issuer(c):
    return kubectl(c, "get --raw /.well-known/openid-configuration")


AS_NODE = "--as=system:node:node-1 --as-group=system:nodes"
MEMBERS = partial(shell, f"{ETCDCTL} member list")
PROBES = {
    "advertise-client-urls": MEMBERS,
    "initial-advertise-peer-urls": MEMBERS,
    "name": MEMBERS,
    "data-dir": partial(shell, f"{ETCDCTL} get /registry/minions --prefix --keys-only"),
    "allow-privileged": partial(shell, "kubectl run a --image=nginx --privileged"),
    "authorization-mode": partial(shell, "kubectl get secrets --as=jane"),
    "enable-admission-plugins": partial(
        shell, f"kubectl label node node-1 node-restriction.kubernetes.io/a=b {AS_NODE}"
    ),
    "enable-bootstrap-token-auth": join_node,
    "allocate-node-cidrs": join_node,
    "controllers": join_node,
    "service-account-issuer": read_issuer,
    "service-cluster-ip-range": create_service,
    "healthcheck-client.crt": MEMBERS,
    "healthcheck-client.key": MEMBERS,
    **{
        name: partial(shell, f"kubectl --kubeconfig {KUBERNETES_DIR}/{name} get nodes -o name")
        for name in ("admin.conf", "super-admin.conf")
    },
}


def find_other_file(path):
    """Return a valid file of the same kind that has another purpose."""
    if path.endswith(".conf"):
        return f"{KUBERNETES_DIR}/{'controller-manager' if 'sched' in path else 'scheduler'}.conf"
    name = "apiserver" if "front-proxy" in path else "front-proxy-ca"
    return f"{PKI}/{name}.{'crt' if path.endswith('.crt') else 'key'}"


def list_other_values(value):
    """Return nonsense, and a value of the right form where there is one."""
    if value.startswith(KUBERNETES_DIR):
        return ["/missing", find_other_file(value)]
    other = re.sub(r"^10\.\d+", "10.32", value) if "/1" in value[-3:] else value
    if other == value:
        other = re.sub(r"\d(?=s?$|,)", "7", value).replace("true", "false")
    return ["junk", other] if other != value else ["junk"]


def edit_file(name, path, change, then="true", probe=None):
    undo = f"cp /root/original {path}; {then}"
    return Edit(name, FIRST, f"cp {path} /root/original; {change}; {then}", undo, probe)


def generate_edits():
    texts = {program: build(MACHINE) for program, build in manifests.BUILDERS.items()}
    for program, text in texts.items():
        path = f"{MANIFESTS}/{program}.yaml"
        for flag, value in re.findall(r"- --([\w-]+)=(.*)", text):
            scripts = {new: f"s#--{flag}=.*#--{flag}={new}#" for new in list_other_values(value)}
            if flag not in DEFAULTS:
                scripts["removed"] = f"/--{flag}=/d"
            # As after a restore, the API server's caches do not match the other directory.
            then = restart(API) if flag == "data-dir" else "true"
            for new, script in scripts.items():
                name = f"{program} --{flag} {new}"
                yield edit_file(name, path, sed(program, script), then, PROBES.get(flag))
        for script in (f"s/- {program}$/&x/", f"/- {program}$/d", "s/image: .*/&9/", "/image:/d"):
            yield edit_file(f"{program} {script}", path, sed(program, script))
        for change in (f"rm {path}", f"echo junk > {path}"):
            yield edit_file(change, path, change)
    for path in certificates.create_pki_files(MACHINE, to_datetime(EPOCH_NS), 0):
        if path.endswith("/kubelet.conf"):
            continue
        then = restart(*[name for name in texts if path[:-4] in texts[name]] or [SCHEDULER])
        changes = [f"rm {path}", f"echo junk > {path}", f"cp {find_other_file(path)} {path}"]
        if "admin" in path:
            changes.pop()
        if path.endswith(".conf"):
            fields = (
                "server",
                "certificate-authority-data",
                "client-certificate-data",
                "client-key-data",
                "current-context",
            )
            changes += (f"sed -i '/{field}:/d' {path}" for field in fields)
            changes += (f"sed -i 's/{field}: .*/{field}: junk/' {path}" for field in fields)
        for change in changes:
            yield edit_file(change, path, change, then, PROBES.get(path.rpartition("/")[2]))


@pytest.fixture
def c():
    return get_healthy_cluster().fork()


def reopen(c, tmp_path):
    c.fork().save(tmp_path / "saved.kubelab")
    return Cluster.open(tmp_path / "saved.kubelab")


def read_log(c, program):
    return run(c, f"cat /var/log/containers/{program}-*")


def list_failures(c):
    return [(one.component, one.setting) for one in c.world.differences.list_all() if one.error]


@pytest.mark.parametrize(
    "edit", mark_others(sample(list(generate_edits()), 12), "sweep", keep=4), ids=str
)
def test_an_edit_takes_effect_or_is_named_and_can_be_undone(edit):
    check_edit(edit)


HARMLESS = {
    "comment": "1i\\# edited",
    "container": "s/^    name: \\(kube-.*\\|etcd\\)$/    name: main/",
    "pod": "s/^  name: /&my-/",
    "volume": "s/name: k8s-certs/name: pki/",
    "order": "/--allow-priv/d; s/--tls-cert-file.*/&\\n    - --allow-privileged/",
    "two words": "s/--\\(kubeconfig\\|data-dir\\)=/--\\1\\n    - /",
    "args": "s/^    - \\(kube-.*\\|etcd\\)$/    - \\/usr\\/local\\/bin\\/\\1\\n    args:/",
    "defaults": "; ".join(f"/--{flag}=/d" for flag in DEFAULTS),
    "line endings": "s/$/\\r/",
}


@pytest.mark.parametrize("name", mark_others(HARMLESS, "sweep", keep=3))
def test_a_harmless_edit_breaks_nothing_and_prints_nothing(c, name, tmp_path):
    before = run(c, f"cat {MANIFESTS}/*")
    assert run(c, sed("*", HARMLESS[name])) == ""
    assert run(c, f"cat {MANIFESTS}/*") != before
    c.run(45)
    c = reopen(c, tmp_path) if name in ("container", "pod") else c
    assert list_symptoms(c) == []
    assert c.world.differences.list_all() == []


def edit_kubeconfig(script):
    return f"sed -i '{script}' {KUBERNETES_DIR}/scheduler.conf; {restart(SCHEDULER)}"


FAILURES = [
    (sed(SCHEDULER, "/- --kubeconfig/d"), SCHEDULER, "no configuration has", "--kubeconfig"),
    (sed(API, "/issuer/d"), API, "is a required flag", "--service-account-issuer"),
    (sed(API, "s,etcd/ca.crt,ca.crt,"), API, "signed by unknown authority", "--etcd-cafile"),
    (sed(API, "s,/apiserver.key,/sa.key,"), API, "does not match", "--tls-private-key-file"),
    (sed(API, "s,pki/ca.crt,pki/etcd/ca.crt,"), SCHEDULER, "Unauthorized", "--client-ca-file"),
    (sed("etcd", "s/1:2379/1:2389/"), API, "2379: connect: connection", "--listen-client-urls"),
    (
        sed("etcd", "s/- mountPath: .var.*/&\\n      readOnly: true/"),
        "etcd",
        "not writable",
        "readOnly",
    ),
    (edit_kubeconfig("s/6443/6444/"), SCHEDULER, "dial tcp 192.168.0.2:6444", "server"),
    (edit_kubeconfig("s/192.168.0.2/127.0.0.1/"), SCHEDULER, "not 127.0.0.1", "server"),
    (
        f"cd {KUBERNETES_DIR}; cp scheduler.conf controller-manager.conf; {restart(MANAGER)}",
        MANAGER,
        'User "system:kube-scheduler" cannot',
        "client-certificate",
    ),
    (
        f"echo junk > /var/lib/etcd/member/snap/db; {restart('etcd')}",
        "etcd",
        "invalid database",
        "data",
    ),
]


@pytest.mark.parametrize(
    ("command", "program", "message", "cause"), mark_others(FAILURES, "sweep", keep=4)
)
def test_a_failure_is_logged_and_attached_to_its_cause(c, command, program, message, cause):
    run(c, add_flag(API, "--profiling=false"))
    assert NOTICE not in run(c, command)
    c.run(40)
    assert message in read_log(c, program)
    assert [setting for _, setting in list_failures(c)] == [cause]
    assert list_symptoms(c)


def test_a_notice_appears_once_where_the_user_works(c):
    assert NOTICE in str(c.terminal(f'ssh {FIRST} "{sed(API, "/advertise-address=/d")}"'))
    path = f"{MANIFESTS}/etcd.yaml"
    c.write_file(FIRST, path, run(c, f"cat {path}").replace("=10000", "=5"))
    c.run(40)
    assert kubectl(c, "get nodes").count(NOTICE) == 1
    assert NOTICE not in run(c, f"{restart('etcd')}; sleep 20") + kubectl(c, "get nodes")


def test_a_backup_that_hides_an_edit_is_named(c):
    path = f"{MANIFESTS}/{SCHEDULER}.yaml"
    assert run(c, f"cp {path} {path}.bak") == ""
    assert f"runs {path}.bak instead" in run(c, add_flag(SCHEDULER, "--bogus"))
    assert [one.actual for one in c.world.differences.list_all()] == [f"{path}.bak"]


def test_another_user_for_the_kubelets_is_named():
    copy = f"cp {certificates.KUBELET_CLIENT_CERT} {PKI}/node.pem"
    change = f"{copy}; {sed(API, 's/apiserver-kubelet-client.*/node.pem/')}"
    check_edit(edit_file("user", f"{MANIFESTS}/{API}.yaml", change))


def test_without_the_signing_flags_a_request_is_only_approved(c):
    assert run(c, sed(MANAGER, "/cluster-signing/d")) == ""
    c.run(30)
    join_node(c)
    assert kubectl(c, "get csr").split()[-1] == "Approved"


def test_a_scheduler_with_a_configuration_file_ignores_the_kubeconfig_flag(c):
    path = f"{KUBERNETES_DIR}/profiles.yaml"
    text = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
    c.write_file(FIRST, path, text)
    run(c, sed(SCHEDULER, "s,\\(ath: /etc/kubernetes\\)/.*,\\1,; s/FileOrCreate/Directory/"))
    run(c, add_flag(SCHEDULER, f"--config={path}"))
    c.run(10)
    assert list_failures(c) == [(SCHEDULER, "--config")]
    run(c, f"echo 'clientConnection: {{kubeconfig: {KUBERNETES_DIR}/scheduler.conf}}' >> {path}")
    wait_until_healthy(c)
    assert list_failures(c) == []


def test_a_restore_into_the_directory_of_a_running_etcd_is_kept(c, tmp_path):
    c.kubectl("create secret generic saved")
    run(c, f"{ETCDCTL} snapshot save /root/s.db")
    for clear in ("rm -rf /var/lib/etcd", "mv /var/lib/etcd /var/lib/old"):
        c.kubectl("delete secret saved")
        run(c, f"{clear}; etcdutl snapshot restore /root/s.db --data-dir /var/lib/etcd")
        c = reopen(c, tmp_path) if clear.startswith("mv") else c
        run(c, f"{STOP_ALL}; {START_ALL}")
        c.run(40)
        assert "saved" in c.kubectl("get secrets")


def test_a_copy_of_the_directory_has_the_data_of_that_moment(c):
    c.kubectl("create secret generic earlier")
    run(c, "cp -r /var/lib/etcd /root/copy")
    c.kubectl("create secret generic later")
    run(c, f"{STOP_ALL}; rm -r /var/lib/etcd; mv /root/copy /var/lib/etcd; {START_ALL}")
    c.run(40)
    assert c.kubectl("get secrets -o name").split() == ["secret/earlier"]


def test_etcd_exits_without_its_directory_and_starts_empty(c, tmp_path):
    c.kubectl("create secret generic saved")
    run(c, "mv /var/lib/etcd /root/moved; sleep 50")
    assert "failed to purge" in run(c, "cat /var/log/pods/*etcd*/*/*")
    for cluster in (c, reopen(c, tmp_path)):
        (difference,) = cluster.world.differences.get("etcd", FIRST)
        assert (difference.setting, difference.file) == (EMPTY_DATA, "/var/lib/etcd")
    run(c, f"{STOP_ALL}; rm -r /var/lib/etcd; mv /root/moved /var/lib/etcd; {START_ALL}")
    wait_until_healthy(c)
    assert "saved" in c.kubectl("get secrets")
    assert c.world.differences.list_all() == []


UPGRADE = """sed -i s/v1.36/v1.37/ /etc/apt/sources.list.d/kubernetes.list && apt-get update
apt-mark unhold kubeadm && apt-get install -y kubeadm=1.37.1-1.1
kubeadm certs renew all && kubeadm upgrade apply v1.37.1 -y"""


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["kubeadm", "manual"])
def test_what_kubeadm_does_is_no_difference(kind, tmp_path):
    flags = "--pod-network-cidr=10.50.0.0/16 --service-cidr=10.60.0.0/16 --upload-certs"
    c = create_cluster(1, kind, etcd=3, flags=f"{flags} --control-plane-endpoint=load-balancer")
    assert NOTICE not in run(c, UPGRADE)
    assert c.settle()
    for cluster in (c, reopen(c, tmp_path)):
        assert list_symptoms(cluster) == []
        assert cluster.world.differences.list_all() == []
    assert NOTICE not in run(c, "kubeadm reset -f", "control-plane-3")
    assert c.world.differences.list_all() == []
