"""No kind of volume keeps the owner of its files, because that gate is off."""

from kubelab.api import kinds
from kubelab.api.objects import freeze, walk_leaves
from kubelab.control_plane.apiserver.registry.disabled_fields import drop_disabled_fields


def test_a_pod_loses_the_user_of_every_file_and_volume():
    items = {"items": [{"key": "a", "path": "a", "user": 7}]}
    projections = ("serviceAccountToken", "clusterTrustBundle", "podCertificate")
    sources = [{one: {"path": "a", "user": 7}} for one in projections]
    volumes = [{"projected": {"defaultUser": 7, "sources": sources}}]
    for kind in ("configMap", "secret", "downwardAPI"):
        volumes.append({kind: {"defaultUser": 7, **items}})
        sources.append({kind: items})
    pod = freeze({"apiVersion": "v1", "kind": "Pod", "spec": {"volumes": volumes}})
    kept = drop_disabled_fields(kinds.resolve("pod"), pod, freeze({}))
    assert dict(walk_leaves(kept)) == {path: one for path, one in walk_leaves(pod) if one != 7}
