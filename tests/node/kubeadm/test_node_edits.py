"""The law in `edits.py` for the kubelet, the CNI file, kube-proxy and CoreDNS."""

import json
import re
import shlex

import pytest

from kubelab import Cluster
from kubelab.api.formats.manifests import load_configuration
from kubelab.network.dns.corefile import DEFAULT_COREFILE
from kubelab.node.kubeadm import objects, packages
from kubelab.node.kubelet import config_changes
from kubelab.node.proxy import config as proxy_config
from kubelab.sim.kernel import to_datetime
from tests.node.kubeadm import edits
from tests.node.kubeadm.clusters import FIRST, create_cluster, run
from tests.node.kubeadm.edits import NOTICE, Edit, kubectl
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

NODE, CNI = "node-1", "/etc/cni/net.d/10-kubelab.conf"
RESTART = "systemctl daemon-reload; systemctl restart kubelet"
SYSTEM = "kubectl -n kube-system"


def observe_pod(c):
    """Return what a new pod and a new static pod find."""
    pod = kubectl(c, "run static --image=nginx --dry-run=client -o yaml")
    c.write_file(NODE, "/etc/kubernetes/manifests/static.yaml", pod)
    kubectl(c, "run new --image=nginx")
    c.run(10)
    return kubectl(c, "exec new -- cat /etc/resolv.conf"), kubectl(c, "get pods -o name")


def observe_bootstrap(c):
    run(c, f"rm {packages.KUBELET_KUBECONFIG}; {RESTART}", NODE)
    return re.findall("failed to run Kubelet.*", run(c, "journalctl -u kubelet", NODE))[-1]


def observe_rules(c):
    kubectl(c, "create service clusterip new --tcp=80")
    c.run(3)
    rules = run(c, "iptables-save", NODE)
    return "default/new" in rules, "! -s 10.244.0.0/16" in rules


def observe_dns(c):
    address = c.list("Pod", "kube-system", {"k8s-app": "kube-dns"})[0]["status"]["podIP"]
    names = ("example.com", "kubernetes.default.svc.cluster.local")
    answers = [run(c, f"dig @{address} +noall +answer {name}", NODE) for name in names]
    pages = [c.shell(NODE, f"curl -s {address}:{port}/x") for port in (8080, 9153)]
    return answers, pages, "SHA512" in kubectl(c, "logs -n kube-system deployment/coredns")


def edit_file(name, path, command, probe=None):
    change = f"cp -p {path} /root/saved; {command} {path}; {RESTART}"
    return Edit(f"{path}: {name}", NODE, change, f"mv /root/saved {path}; {RESTART}", probe)


def edit_object(name, target, patch, probe=None):
    label = "kube-dns" if "coredns" in target else "kube-proxy"
    save = f"{SYSTEM} get {target} -o yaml | grep -v resourceVersion > /root/saved"
    restart = f"sleep 1; {SYSTEM} delete pod -l k8s-app={label} --wait=false"
    change = f"{save}; {SYSTEM} patch {target} --type=json -p {shlex.quote(json.dumps([patch]))}"
    undo = f"{SYSTEM} replace -f /root/saved"
    return Edit(f"{target}: {name}", FIRST, f"{change}; {restart}", f"{undo}; {restart}", probe)


def set_to(path, value):
    if value is None:
        return {"op": "remove", "path": path}
    return {"op": "replace", "path": path, "value": value}


def iter_variants(tree):
    """Yield the path of each field, a copy in which it is changed, and one without it."""
    for key, value in tree.items():
        without = {name: one for name, one in tree.items() if name != key}
        if isinstance(value, dict):
            for path, *copies in iter_variants(value):
                yield f"{key}.{path}", *({**tree, key: copy} for copy in copies)
        else:
            other = {bool: not value, int: 7, list: ["10.96.0.99"]}.get(type(value), "other")
            yield key, {**tree, key: other}, without


def write(document):
    return f"echo {shlex.quote(json.dumps(document))} >"


def iter_kubelet_edits():
    joined = packages.build_joined_node_files(NODE, "", to_datetime(10**18), 0)
    for path in (*joined, packages.UNIT, packages.DROP_IN, "/usr/bin/kubelet", CNI):
        if path != packages.FLAGS:
            yield edit_file("removed", path, "rm")
            yield edit_file("junk", path, "echo junk >")
    for path in (packages.FLAGS, "/etc/default/kubelet"):
        yield edit_file("unknown flag", path, "sed -i 's/=.*/=--bogus/'")
        yield edit_file("other flag", path, "sed -i 's/=.*/=--node-ip=10.0.0.1/'")
    yield edit_file("mode", "/usr/bin/kubelet", "chmod -x")
    for word in ("/usr/bin/kubelet", *re.findall(r'--[^\s"]+', packages.DROP_IN_CONTENTS)):
        probe = observe_bootstrap if "bootstrap" in word else None
        yield edit_file(f"{word} changed", packages.DROP_IN, f"sed -i 's,{word},&x,'", probe)
        yield edit_file(f"{word} removed", packages.DROP_IN, f"sed -i 's,{word},,'", probe)
    for field in (
        "server",
        "authority-data",
        "client-certificate",
        "client-key",
        "current-context",
    ):
        path = packages.KUBELET_KUBECONFIG
        yield edit_file(
            f"{field} changed", path, f"sed -i '/{field}:/s/.$/0/; /{field}:/s/LS0/AAA/'"
        )
        yield edit_file(f"{field} removed", path, f"sed -i /{field}:/d")
    for field, changed, without in iter_variants(load_configuration(joined[packages.CONFIG])):
        probe = observe_pod if field.startswith(("cluster", "static")) else None
        yield edit_file(f"{field} changed", packages.CONFIG, write(changed), probe)
        if field in ("apiVersion", "kind", *config_changes.NON_DEFAULT_FIELDS):
            yield edit_file(f"{field} removed", packages.CONFIG, write(without), probe)
    yield edit_file("plugin", CNI, "sed -i s/bridge/nope/")


def iter_addon_edits():
    container = "/spec/template/spec/containers/0"
    proxy = objects.build_kube_proxy_objects()[-1]["spec"]["template"]["spec"]["containers"][0]
    for target, field, words, image in (
        ("ds/kube-proxy", "command", proxy["command"], "kube-proxy:v1.63.2"),
        ("deploy/coredns", "args", ["-conf", "/etc/coredns/Corefile"], "coredns/coredns:v1.41.2"),
    ):
        for at, word in enumerate(words):
            path = f"{container}/{field}/{at}"
            yield edit_object(f"{word} changed", target, set_to(path, f"{word}x"))
            yield edit_object(f"{word} removed", target, set_to(path, None))
        yield edit_object("image", target, set_to(f"{container}/image", f"quay.io/{image}"))
        for name in ("securityContext", "volumeMounts"):
            yield edit_object(f"{name} removed", target, set_to(f"{container}/{name}", None))
    for target, key in (
        ("kube-proxy", "config.conf"),
        ("kube-proxy", "kubeconfig.conf"),
        ("coredns", "Corefile"),
    ):
        for text in (None, "", "junk"):
            yield edit_object(f"{key} is {text!r}", f"cm/{target}", set_to(f"/data/{key}", text))
    generated = load_configuration(proxy_config.render("", "10.244.0.0/16"))
    for field, changed, _ in iter_variants(generated):
        # As in the real program, the setting of a mode that is not in use does nothing.
        if field != "nftables.masqueradeAll":
            patch = set_to("/data/config.conf", json.dumps(changed))
            probe = observe_rules if "masqueradeAll" in field else None
            yield edit_object(f"{field} changed", "cm/kube-proxy", patch, probe)
    folder = "/var/run/secrets/kubernetes.io/serviceaccount"
    login = objects.PROXY_KUBECONFIG.format(folder=folder, server="https://192.168.0.2:6443")
    for line in re.findall("(?:server|certificate-authority|tokenFile|current-context): .*", login):
        for name, new in (("changed", f"{line[:-1]}4"), ("removed", "")):
            patch = set_to("/data/kubeconfig.conf", login.replace(line, new))
            yield edit_object(f"{line.split()[0]} {name}", "cm/kube-proxy", patch, observe_rules)
    for block, plugin in re.findall(r"(?m)^(    (\w+)[^{\n]*(?:{[^}]*})?)", DEFAULT_COREFILE):
        patch = set_to("/data/Corefile", DEFAULT_COREFILE.replace(block, f"    {plugin}x"))
        yield edit_object(f"{plugin} changed", "cm/coredns", patch)
        # These act only on a failure or on several addresses (see tests/network/dns).
        if plugin not in ("errors", "loop", "loadbalance"):
            patch = set_to("/data/Corefile", DEFAULT_COREFILE.replace(block, ""))
            yield edit_object(f"{plugin} removed", "cm/coredns", patch, observe_dns)
    patch = set_to("/data/Corefile", f"import custom.server\n{DEFAULT_COREFILE}")
    yield edit_object("import", "cm/coredns", patch)
    patch = set_to("/spec/template/spec/dnsPolicy", "ClusterFirst")
    yield edit_object("dnsPolicy", "deploy/coredns", patch, observe_dns)
    patch = set_to("/subjects", None)
    yield edit_object("RBAC", "clusterrolebinding/kubeadm:node-proxier", patch, observe_rules)


@pytest.mark.parametrize(
    "edit",
    mark_others(edits.sample([*iter_kubelet_edits()], 8), "sweep", keep=3)
    + mark_others(edits.sample([*iter_addon_edits()], 8), "sweep", keep=3),
    ids=str,
)
def test_edit_takes_effect_or_is_named(edit):
    edits.check_edit(edit)


@pytest.mark.parametrize("target", ["ds/kube-proxy", "deploy/coredns"])
def test_an_unknown_tag_is_named_once_and_logged(target):
    c = edits.get_healthy_cluster().fork()
    output = run(c, f"{SYSTEM} get {target} -o yaml | sed s/:v1/:v7/ | kubectl replace -f -")
    assert "cannot check that the image" in output
    assert "kubelab" not in run(c, "sleep 30")
    assert NOTICE in run(c, f"{SYSTEM} logs {target}")
    assert [one.setting for one in c.world.differences.list_all()] == ["image"]


def test_harmless_edits_change_nothing():
    c = edits.get_healthy_cluster().fork()
    container = "/spec/template/spec/containers/0"
    command = f"kube-proxy --hostname-override $(NODE_NAME) --config {proxy_config.PATH}".split()
    corefile = "# A comment\n" + DEFAULT_COREFILE.replace("loop\n    reload", "reload\r\n loop")
    texts = (packages.CONFIG, packages.KUBELET_KUBECONFIG, packages.UNIT, packages.DROP_IN)
    for edit in (
        *(edit_file("comment", path, "echo '# A comment' >>") for path in texts),
        edit_file("defaults", packages.CONFIG, "sed -i '/: 0s/d'"),
        edit_file("context", packages.KUBELET_KUBECONFIG, "sed -i s/default-context/mine/"),
        edit_file("hostname", packages.KUBELET_KUBECONFIG, "sed -i s/192.168.0.2/control-plane/"),
        edit_file("wrapped", packages.DROP_IN, r"sed -i 's/ $KUBELET_CONFIG/ \\\n&/'"),
        edit_file("optional", packages.FLAGS, "rm"),
        edit_file("spaces", CNI, "sed -i 's/,/,  /'"),
        edit_object("order", "ds/kube-proxy", set_to(f"{container}/command", command)),
        edit_object("name", "ds/kube-proxy", set_to(f"{container}/name", "proxy")),
        edit_object("name", "deploy/coredns", set_to(f"{container}/name", "dns")),
        edit_object("order", "cm/coredns", set_to("/data/Corefile", corefile)),
    ):
        assert "kubelab:" not in run(c, f"{edit.change}; sleep 5", edit.node), edit
    c.run(60)
    assert edits.list_symptoms(c) == c.world.differences.list_all() == []


@pytest.mark.parametrize("kind", mark_others([None, "kubeadm", "manual"], "sweep", keep=1))
def test_edits_are_recorded_and_survive_saving(kind, tmp_path):
    c = create_cluster(1, kind)
    c.settle()
    assert c.world.differences.list_all() == []
    corefile = DEFAULT_COREFILE.replace("ready", "ready\nhosts {\nfallthrough\n}")
    patch = json.dumps({"data": {"Corefile": corefile}})
    c.kubectl(f"patch cm coredns -n kube-system -p '{patch}'")
    c.run(120)
    run(c, f"sed -i s/cluster.local/lab/ {packages.CONFIG}; mv /etc/cni/net.d /root", NODE)
    assert run(c, f"echo 'port: 1' >> {packages.CONFIG}; {RESTART}", NODE).count(NOTICE) == 1
    assert NOTICE not in run(c, RESTART, NODE)
    assert NOTICE in run(c, "sleep 5; journalctl -u kubelet", NODE)
    for one in (c, Cluster.open(c.save(tmp_path / "c.kubelab").path)):
        rows = {(d.component, d.setting, d.is_failure) for d in one.world.differences.list_all()}
        assert rows >= {("coredns", "hosts", False), ("kubelet", "clusterDomain", False)}
    assert ("containerd", "contents", True) in rows
    assert "NotReady" in kubectl(c, f"get node {NODE}")
    run(c, "mkdir -p /etc/cni/net.d; mv /root/net.d/* /etc/cni/net.d; sleep 1", NODE)
    c.run(15)
    assert edits.list_symptoms(c) == []


def test_a_directory_that_is_moved_back_restores_the_network():
    change, undo = "mv /etc/cni/net.d /root/off", "mv /root/off /etc/cni/net.d"
    edits.check_edit(Edit("moved", NODE, change, undo))


def test_a_node_gets_its_network_back_when_it_joins_again():
    c = edits.get_healthy_cluster().fork()
    c.delete("Node", NODE)
    join = run(c, "kubeadm token create --print-join-command")
    run(c, f"kubeadm reset -f; rm -rf /etc/cni/net.d; {join}", NODE)
    edits.wait_until_healthy(c)
    assert c.world.differences.list_all() == []


@pytest.mark.parametrize(
    "command",
    [
        "mv /usr/bin/containerd /root/",
        "echo '[[[' > /etc/containerd/config.toml",
        "rm -rf /opt/cni/bin/*",
        f"sed -i s/10.244/10.245/ {CNI}",
        "echo 0 > /proc/sys/net/ipv4/ip_forward",
        "echo net.ipv4.ip_forward=0 > /etc/sysctl.d/k8s.conf",
        "fallocate -l 99G /big",
        f"echo 'evictionHard: {{nodefs.available: 99%}}' >> {packages.CONFIG}; {RESTART}",
    ],
)
def test_machine_settings_are_named_at_the_command(command):
    assert edits.get_healthy_cluster().fork().shell(NODE, command).count(NOTICE) == 1
