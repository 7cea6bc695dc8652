"""Back up and restore the etcd of a kubeadm cluster."""

ETCDCTL = (
    "cd /etc/kubernetes/pki/etcd && etcdctl --cacert=ca.crt --cert=server.crt --key=server.key"
)
BUMP = "--bump-revision 1000000 --mark-compacted"


def save_snapshot(cluster):
    cluster.shell("control-plane", f"{ETCDCTL} snapshot save /opt/a.db")


def restore(cluster, *, is_bumped, seconds=90):
    flags = BUMP if is_bumped else ""
    cluster.shell(
        "control-plane", f"etcdutl snapshot restore /opt/a.db --data-dir /var/lib/new {flags}"
    )
    cluster.shell(
        "control-plane",
        "sed -i 's#/var/lib/etcd#/var/lib/new#' /etc/kubernetes/manifests/etcd.yaml",
    )
    cluster.run(seconds)
