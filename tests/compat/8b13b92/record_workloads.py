"""Save a default cluster and a kubeadm cluster, each with workloads, claims and an autoscaler.

Run this with the package of commit 8b13b92 (0.14.0), which simulates Kubernetes 1.36.
"""

from pathlib import Path

from kubelab import Cluster

WORKLOADS = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: nginx, volumeMounts: [{name: data, mountPath: /data}]}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec: {containers: [{name: agent, image: nginx}]}
"""

if __name__ == "__main__":
    for name, options in {"default": {}, "kubeadm": {"control_plane": "kubeadm"}}.items():
        c = Cluster(nodes=1, **options)
        c.apply(WORKLOADS)
        c.kubectl("create deployment web --image=nginx --replicas=2")
        c.kubectl("set resources deployment web --requests=cpu=100m")
        c.kubectl("autoscale deployment web --min=2 --max=4")
        c.run(90)
        c.save(Path(__file__).with_name(f"{name}.kubelab"))
