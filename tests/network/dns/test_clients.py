"""What DNS clients do with a server given by name, and with large or unusual answers."""

import socket
import subprocess

import dns.message
import pytest

from kubelab import Cluster
from kubelab.network.dns.zonefiles import read_records
from tests.conftest import program
from tests.network.dns.test_corefile_in_cluster import with_corefile

SERVER = "kube-dns.kube-system"
IMAGES = {"busybox": "busybox:1.36", "old": "busybox:1.28", "tools": "nicolaka/netshoot"}


@pytest.fixture(scope="module")
def cluster():
    c = Cluster(nodes=1)
    for name, image in IMAGES.items():
        c.kubectl(f"run {name} --image={image} --command -- sleep 3600")
    c.kubectl("create service clusterip many --clusterip=None --tcp=80")
    metadata = {"name": "many", "labels": {"kubernetes.io/service-name": "many"}}
    c.apply({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata,
        "addressType": "IPv4", "ports": [{"name": "80", "port": 80}],
        "endpoints": [{"addresses": [f"198.51.100.{n}"]} for n in range(1, 91)],
    })  # fmt: skip
    c.settle()
    return c


@pytest.mark.parametrize(
    ("pod", "command", "error"),
    [
        ("busybox", "nslookup kubernetes {}", "bad address 'nope'"),
        ("busybox", "nslookup kubernetes {}:53", "bad address 'nope'"),
        ("old", "nslookup kubernetes {}", "bad address 'nope'"),
        ("tools", "nslookup kubernetes {}", "couldn't get address for 'nope': not found"),
        ("tools", "host kubernetes {}", "couldn't get address for 'nope': not found"),
        ("tools", "dig +search @{} kubernetes", "couldn't get address for 'nope': not found"),
    ],
)
def test_server_can_be_given_by_name(cluster, pod, command, error):
    output = cluster.terminal(f"kubectl exec {pod} -- {command.format(SERVER)}")
    assert "10.96.0.1" in output.split()
    assert error in cluster.terminal(f"kubectl exec {pod} -- {command.format('nope')}")


@pytest.mark.parametrize("words", ["A", "SRV", "+noedns A"])
def test_large_answer_is_truncated_and_retried_over_tcp(cluster, words):
    dig = f"kubectl exec tools -- dig many.default.svc.cluster.local {words}"
    whole, cut = cluster.terminal(dig), cluster.terminal(f"{dig} +ignore")
    assert "Truncated, retrying in TCP mode" in whole and "ANSWER: 90," in whole
    assert "flags: qr aa tc rd;" in cut and "ANSWER: 90," not in cut and "(UDP)" in cut


@pytest.mark.slow
def test_c_libraries_disagree_about_edited_answers():
    c = Cluster(nodes=1)
    c.kubectl("run musl --image=alpine -- sleep 3600")
    c.kubectl("run glibc --image=debian -- sleep 3600")
    c.settle()

    def list_finders(cluster, name):
        run = "kubectl exec {} -- getent hosts " + name
        return [
            pod for pod in ("musl", "glibc") if "10.96.0.1 " in cluster.terminal(run.format(pod))
        ]

    for lines, name, finders in (
        ("template ANY AAAA {\n rcode NXDOMAIN\n}", "kubernetes", ["glibc"]),
        ("rewrite name suffix .test .default.svc.cluster.local", "kubernetes.test", ["musl"]),
    ):
        edited = c.fork()
        with_corefile(edited, ("ready\n", f"ready\n{lines}\n"))
        assert list_finders(edited, name) == finders


def test_bind_s_tools_end_a_search_at_a_name_without_records(cluster):
    c = cluster.fork()
    c.kubectl("create namespace mail")
    c.kubectl("create service clusterip smtp --tcp=25 -n mail")
    c.settle()
    output = c.terminal("kubectl exec tools -- dig +search mail")
    assert "status: NOERROR" in output and ";mail.svc.cluster.local." in output
    assert "has no A record" in c.terminal("kubectl exec tools -- host mail")


@pytest.mark.slow
@pytest.mark.native
def test_the_real_dig_ends_a_search_at_an_empty_answer():
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(10)
        options = f"-r @127.0.0.1 -p {server.getsockname()[1]} +domain=svc.test +tries=1 mail"
        command = [program("dig", "install dig"), *options.split()]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as dig:
            query, client = server.recvfrom(512)
            server.sendto(dns.message.make_response(dns.message.from_wire(query)).to_wire(), client)
            output = dig.communicate()[0]
    assert "status: NOERROR" in output and ";mail.svc.test." in output


@pytest.mark.parametrize(("length", "parts"), [(255, [255]), (400, [255, 145]), (510, [255, 255])])
@pytest.mark.parametrize("letter", ["k", "\\107"])
def test_a_long_text_record_is_split(letter, length, parts):
    (record,) = read_records(f'key IN TXT "v=1; a" "{letter * length}"', "example.org.", "db", 60)
    assert record.data == " ".join(['"v=1; a"', *(f'"{"k" * size}"' for size in parts)])
