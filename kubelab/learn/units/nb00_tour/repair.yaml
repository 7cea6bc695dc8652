kind: Task
title: Get back to three pods
text: |
  `web` should have three pods, but one is still waiting. Click the component that is holding it up, and repair it.
start:
  do: |
    kubectl create deployment web --image=nginx --replicas=2
    settle
    stop scheduler
    kubectl scale deployment web --replicas=3
    skip 20s
checks:
- that: three pods of web are ready
  wait: deployment/web jsonpath={.status.readyReplicas}=3
hints:
- The pod exists, but it has no node. Which component chooses one?
- Click the scheduler, and press Start. Then press End to see the result.
solution: start scheduler
cheats:
- kubectl scale deployment web --replicas=4
- kubectl delete pods --field-selector=status.phase=Pending --wait=false
