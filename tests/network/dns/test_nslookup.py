"""Only BusyBox's nslookup ignores the search path for a name with a dot."""

from kubelab import Cluster, views

FINDS_NAME = {
    "registry.k8s.io/e2e-test-images/agnhost:2.39": True,
    "registry.k8s.io/e2e-test-images/jessie-dnsutils:1.3": True,
    "nicolaka/netshoot": True,
    "wbitt/network-multitool": True,
    "infoblox/dnstools": True,
    "busybox:1.28": True,
    "busybox:1.36": False,
    "alpine": False,
}


def test_standard_dns_check():
    c = Cluster(nodes=1)
    for number, image in enumerate(FINDS_NAME):
        c.kubectl(f"run p{number} --image={image} --command -- sleep 3600")
    c.settle()
    for number, (image, finds) in enumerate(FINDS_NAME.items()):
        check = f"kubectl exec p{number} -- nslookup kubernetes.default"
        assert ("kubernetes.default.svc.cluster.local" in c.terminal(check)) == finds, image
    c.terminal(f"kubectl exec p{number} -- apk add bind-tools")
    assert "Address: 10.96.0.1\n" in c.terminal(check)


def test_the_dns_view_explains_why_busybox_does_not_search():
    c = Cluster(nodes=1)
    c.kubectl("run client --image=busybox:1.36 -- sleep 3600")
    c.settle()
    c.terminal("kubectl exec client -- nslookup kubernetes.default")
    text = str(views.dns(c).state())
    assert "only for names without dots" in text
    assert "ends with a dot" not in text
