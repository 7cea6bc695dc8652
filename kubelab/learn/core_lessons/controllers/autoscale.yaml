kind: Question
title: What if the traffic grows?
ask: web has 1 pod and an autoscaler, and its traffic triples. What does the autoscaler change?
start:
  do: |
    kubectl create deployment web --image=registry.k8s.io/hpa-example --replicas=0
    kubectl set resources deployment web --requests=cpu=500m
    kubectl scale deployment web --replicas=1
    kubectl expose deployment web --port=80
    kubectl autoscale deployment web --min=1 --max=8 --cpu=50%
    settle
    load http://web/ 2
    skip 45s
then: |
  set_rate 6
  skip 90s
options:
- say: The autoscaler gives the pod more CPU.
  when: {kubectl: "get deployment web -o jsonpath={..requests.cpu}", least: 600m}
  because: A HorizontalPodAutoscaler changes only the number of replicas. Each pod keeps its size.
- say: The autoscaler adds pods.
  when: {kubectl: "get deployment web -o jsonpath={.spec.replicas}", least: 2}
  because: It compares the pods' CPU usage with its target, and scales the Deployment by that ratio.
- say: The autoscaler adds a node.
  when: {kubectl: get nodes -o name, count: 4}
  because: That is the job of the cluster autoscaler, which acts only when pods fit on no node.
try: Type `set_rate 2`. How long does it wait before it removes pods?
