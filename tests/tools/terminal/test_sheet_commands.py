"""Less common forms of commands that lab sheets use."""

import pytest

from kubelab import Cluster

API = "kubernetes.default.svc.cluster.local"
PATCH = "echo 'data: {a: b}' | kubectl patch configmap old"
CREATE = "kubectl create configmap new"


@pytest.fixture(scope="module")
def settled():
    c = Cluster(nodes=1)
    for image in ("alpine", "debian", "busybox"):
        c.kubectl(f"run {image} --image={image} -- sleep 3600")
    c.kubectl("create configmap old")
    c.kubectl("create service externalname pay --external-name=" + API)
    c.settle()
    return c


@pytest.fixture
def c(settled):
    return settled.fork()


@pytest.mark.parametrize(
    ("pod", "words", "expected"),
    [
        ("alpine", "hosts kubernetes", f"10.96.0.1         {API}  {API} kubernetes\n0"),
        ("debian", "hosts kubernetes.default", f"10.96.0.1       {API}\n0"),
        ("debian", "hosts 10.96.0.1", f"10.96.0.1       {API}\n0"),
        ("debian", "hosts pay", f"{API} pay.default.svc.cluster.local\n0"),
        ("debian", "hosts debian", " debian\n0"),
        ("debian", "hosts 127.0.0.1", "127.0.0.1       localhost\n0"),
        ("alpine", "hosts missing", "exit code 2\n2"),
        ("alpine", "hosts ''", "exit code 2\n2"),
        ("alpine", "passwd", "the database passwd is unknown or not simulated"),
        ("busybox", "hosts kubernetes", "executable file not found"),
    ],
)
def test_getent_looks_up_a_name_as_a_program_does(c, pod, words, expected):
    assert expected in c.terminal(f"kubectl exec {pod} -- getent {words}; echo $?")


def test_a_container_can_wait_for_a_name_with_getent(c):
    c.kubectl(
        "run wait --image=alpine -- sh -c 'until getent hosts db; do sleep 5; done; sleep 99'"
    )
    c.run(10)
    assert "db" not in c.kubectl("logs wait")
    c.kubectl("create service clusterip db --tcp=80")
    c.run(40)
    assert "db.default.svc" in c.kubectl("logs wait")


@pytest.mark.parametrize(
    "line",
    [
        f"{PATCH} --patch-file /dev/stdin",
        f"{PATCH} --patch-file=/dev/stdin",
        f"printf b | {CREATE} --from-file=a=/dev/stdin",
        f"echo a=b | {CREATE} --from-env-file /dev/stdin",
        f"{CREATE} --from-literal=a=b --dry-run=client -o yaml | kubectl apply -f=/dev/stdin",
    ],
)
def test_kubectl_reads_its_input_as_a_file(c, line):
    output = c.terminal(line)
    assert {"a": "b"} in [one.get("data") for one in c.list("ConfigMap", "default")], output


def test_kubectl_reads_its_input_as_a_file_on_a_node(c):
    line = f"printf b | {CREATE} --from-file=a=/dev/stdin --dry-run=client -o yaml"
    kubeconfig = "export KUBECONFIG=/etc/kubernetes/kubelet.conf"
    assert "a: b" in c.terminal(f"ssh node-1 '{kubeconfig}; {line}'")


@pytest.mark.parametrize("start", ["", "ssh node-1 "])
@pytest.mark.parametrize("options", ["-oBatchMode=no", "-q -o BatchMode=no --", "--", ""])
def test_the_options_of_ssh_can_follow_the_host(c, start, options):
    assert c.terminal(f"{start}ssh node-1 {options} uname -n").strip() == "node-1"


@pytest.mark.parametrize("start", ["", "ssh node-1 "])
@pytest.mark.parametrize("line", ["-p {} ann@node-1", "node-1 -p{}", "-o Port={} node-1"])
def test_ssh_refuses_any_port_but_its_own(c, start, line):
    assert c.terminal(f"{start}ssh {line.format(22)} uname -n").strip() == "node-1"
    output = c.terminal(f"{start}ssh {line.format(32222)} uname -n || true")
    assert "port 32222 is not simulated" in output and "node-1\n" not in output


@pytest.mark.parametrize(
    ("spec", "is_warned"),
    [
        ("accessModes: [ReadWriteMany]", True),
        ("accessModes: [ReadOnlyMany], storageClassName: standard", True),
        ("accessModes: [ReadWriteOnce]", False),
        ("accessModes: [ReadWriteMany], storageClassName: nfs", False),
        ("accessModes: [ReadWriteMany], volumeName: mine", False),
    ],
)
def test_a_shared_claim_on_a_local_disk_gets_a_warning(c, spec, is_warned):
    head = "apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}"
    size = "resources: {requests: {storage: 1Gi}}"
    output = c.terminal(f"echo '---\n{{{head}, spec: {{{spec}, {size}}}}}' | kubectl apply -f -")
    assert "data created" in output
    assert ("other nodes cannot share" in output) == is_warned
