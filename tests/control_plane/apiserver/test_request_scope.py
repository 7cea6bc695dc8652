"""Warnings and defaults depend on the subresource and on the stored version."""

from kubelab import Cluster


def test_scaling_gives_no_pod_security_warning():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.kubectl("label namespace default pod-security.kubernetes.io/warn=restricted")
    c.kubectl("create deployment web --image=nginx")
    path = "/apis/apps/v1/namespaces/default/deployments/web"
    headers = {"Content-Type": "application/merge-patch+json"}
    for replicas, suffix, warns in ((2, "/scale", False), (3, "", True)):
        response = c.request("PATCH", path + suffix, {"spec": {"replicas": replicas}}, headers)
        assert response.ok
        assert ("PodSecurity" in response.headers.get("Warning", "")) == warns


def test_a_read_applies_only_the_defaults_of_the_stored_version():
    def version(name, **fields):
        schema = {"openAPIV3Schema": {"type": "object", "properties": fields}}
        return {"name": name, "served": True, "storage": name == "v1", "schema": schema}

    def define(size):
        newer = version("v2", size={"type": "integer"}, color={"type": "string", "default": "red"})
        names = {"plural": "hats", "kind": "Hat"}
        spec = {"group": "example.com", "scope": "Cluster", "names": names}
        c.apply(
            {
                "apiVersion": "apiextensions.k8s.io/v1",
                "kind": "CustomResourceDefinition",
                "metadata": {"name": "hats.example.com"},
                "spec": {**spec, "versions": [version("v1", size=size), newer]},
            }
        )
        c.run(2)

    c = Cluster(nodes=1, dns=False)
    define({"type": "integer"})
    c.apply({"apiVersion": "example.com/v1", "kind": "Hat", "metadata": {"name": "cap"}})
    define({"type": "integer", "default": 7})
    path = "/apis/example.com/v2/hats"
    for hat in (c.request("GET", f"{path}/cap").body, c.request("GET", path).body["items"][0]):
        assert (hat.get("size"), hat.get("color")) == (7, None)
