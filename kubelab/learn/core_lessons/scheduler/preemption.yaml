kind: Question
title: What if a high-priority pod arrives?
ask: Every node is full, and a pod with top priority arrives. Of the running pods, low-pod has the lowest priority. What happens?
view: scheduler
subject: {pod: urgent-pod}
files: [urgent.yaml]
start:
  do: |
    kubectl create priorityclass low --value=200
    kubectl create priorityclass medium --value=400
    kubectl create priorityclass high --value=600
    kubectl create priorityclass urgent --value=1000
    settle
    kubectl apply -f full.yaml
    settle
then: |
  kubectl apply -f urgent.yaml
  settle
options:
- say: It waits at the front of the queue.
  when: {kubectl: "get pod urgent-pod -o jsonpath={.status.phase}", says: Pending}
  because: Priority does order the queue, but it also lets the scheduler remove less important pods.
- say: A less important pod is deleted for it.
  when: {kubectl: get pods -o name, matches: urgent, lacks: low-pod}
  because: The scheduler preempts where it does the least harm. low-pod has no controller, so it does not come back.
- say: It squeezes onto a full node.
  when: {kubectl: get pods --field-selector=status.phase=Running -o name, count: 4}
  because: Priority does not change the arithmetic. The requests on a node must still fit its capacity.
try: Type `kubectl events --for pod/low-pod` to see why that pod vanished.
