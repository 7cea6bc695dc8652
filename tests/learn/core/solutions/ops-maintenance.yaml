ops-maintenance/empty-node:
  right:
    a pod to spare:
    - &open kubectl uncordon node-2
    - &three kubectl scale deployment tickets --replicas=3
    - &drain kubectl drain node-1 --ignore-daemonsets --timeout=2m
    after two blocked drains: [*drain, *three, *drain, *open, *drain]
    and back to two: [*open, *three, *drain, &wait kubectl rollout status deployment tickets, kubectl scale deployment tickets --replicas=2]
    a rollout: [*open, &close kubectl cordon node-1, kubectl rollout restart deployment tickets, *wait]
    four pods, and deleting by hand:
    - *open
    - *close
    - kubectl scale deployment tickets --replicas=4
    - *wait
    - &delete kubectl delete pods -l app=tickets --field-selector=spec.nodeName=node-1
    test pods stay on the node:
    - *open
    - *three
    - *drain
    - kubectl uncordon node-1; kubectl cordon node-2
    - kubectl run tickets-probe --image=nginx; kubectl create deployment tickets-test --image=nginx
    - skip 10s
    - *close
  wrong:
    relabeled pods:
    - *open
    - *close
    - kubectl scale deployment tickets --replicas=4
    - *wait
    - kubectl label pods -l app=tickets --field-selector=spec.nodeName=node-1 app=old pod-template-hash- --overwrite
    untouched: []
    only a cordon: [*open, *close]
    no pod to spare: [*open, *drain]
    no node to go to: [*three, *drain]
    without the flag: [*open, *three, kubectl drain node-1]
    no evictions: [*open, kubectl drain node-1 --ignore-daemonsets --disable-eviction]
    deleting by hand: [*open, *close, *three, *wait, *delete]
    a lower budget: [*open, "kubectl patch pdb tickets -p '{\"spec\": {\"minAvailable\": 1}}'", *drain]
    no budget: [*open, *close, kubectl scale deployment tickets --replicas=4, *wait, kubectl delete pdb tickets, *drain]
    no DaemonSet: [*open, *three, kubectl delete daemonset agent, *drain]
    opened again: [*open, *three, *drain, kubectl uncordon node-1]
    scaled down too soon: [*open, kubectl scale deployment tickets --replicas=0, *drain, *three]
    the node deleted: [*open, *three, *drain, kubectl delete node node-1]
  feedback:
    relabeled pods: 2 pods on node-1
    untouched: node-2 is cordoned
    no pod to spare: 2 pods on node-1
    no node to go to: Pending
    no evictions: fall to 1
    no budget: was deleted
    opened again: node-1 is cordoned
