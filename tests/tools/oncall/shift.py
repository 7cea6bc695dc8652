"""The cluster used in `docs/reference/on-call.md`: the shop from notebook 22 after 15 minutes."""

from __future__ import annotations

from pathlib import Path

from kubelab import Cluster
from tests.support.tidy import ROOT

KINDS = "nodes,pods,ns,deploy,rs,sts,sc,pdb,svc,sa,cm,priorityclasses,pvc,pv,leases,events"
LARGE = (
    '{"spec": {"containers": [{"name": "report", "image": "nginx",'
    ' "resources": {"requests": {"cpu": "3500m"}}}]}}'
)


def save(file: Path) -> None:
    """Build the cluster and save it in kubectl's format."""
    c = Cluster(nodes=6)
    c.settle()
    c.apply(ROOT / "notebooks/manifests/oncall.yaml")
    c.run(600)
    c.kubectl("cordon node-6")
    c.kubectl("set image deployment cart app=nginx:1.721 -n shop")
    c.kubectl(["run", "report", "-n", "shop", "--image=nginx", f"--overrides={LARGE}"])
    c.run(240)
    file.write_text(c.kubectl(f"get {KINDS} -A -o json --show-managed-fields"))
