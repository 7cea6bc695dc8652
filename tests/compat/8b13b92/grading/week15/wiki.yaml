kind: Task
title: Mount a claim, and label a canary
text: Mount a new claim in `web`, scale it to three pods, and give one the label `track=canary`.
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx
    skip 30s
checks:
- that: the claim is Bound
  wait: pvc/data jsonpath={.status.phase}=Bound
- that: one pod is a canary
  kubectl: get pods -l track=canary -o jsonpath={.items[*].metadata.labels.app}
  says: web
solution: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  EOF
  kubectl patch deployment web -p '{"spec": {"template": {"spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}}}'
  kubectl rollout status deployment web
  kubectl scale deployment web --replicas=3
  skip 1m
  kubectl label $(kubectl get pods -o name | tail -n 1) track=canary
