kind: Question
title: What if a drain would exceed a budget?
ask: web has 3 pods, and its budget requires 2. You drain node-1, which has two of them. What happens?
start:
  nodes: 2
  do: |
    kubectl cordon node-2
    kubectl apply -f web.yaml -f budget.yaml
    kubectl scale deployment web --replicas=2
    kubectl rollout status deployment web
    kubectl uncordon node-2
    kubectl scale deployment web --replicas=3
    kubectl rollout status deployment web
    skip 1m
then: kubectl drain node-1 --ignore-daemonsets
evidence:
- kubectl get pods -o wide
options:
- say: Both pods are evicted at once.
  when: {shows: '0/1.*0/1'}
  because: That would leave one Ready pod, so the API server refuses the second eviction for now.
- say: The pods are evicted in turn.
  when: {shows: '1/1.*1/1', lacks: node-1}
  because: kubectl retries the refused eviction, and the API server allows it once the first replacement is Ready.
- say: Both pods stay, and the drain fails.
  when: {shows: 'node-1.*node-1'}
  because: Each eviction is a request of its own, and the budget has room for one at a time.
conclusion: A budget makes a drain wait until replacements are Ready.
try: Type `kubectl get pdb`. How many disruptions does the budget allow now?
