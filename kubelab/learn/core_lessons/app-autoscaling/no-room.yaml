kind: Question
title: What if an autoscaler runs out of room?
ask: web needs 3 pods, but an idle app has reserved most of the only node, so that 2 fit. What happens?
files: [hpa.yaml]
start:
  nodes: 1
  apply: [web.yaml, service.yaml, idle.yaml]
  do: |
    load http://web/ 6
    skip 45s
then: |
  kubectl apply -f hpa.yaml
  skip 65s
evidence:
- kubectl get pods -l app=web --no-headers
- kubectl top nodes
options:
- say: A third pod is created, but waits.
  when: {shows: Pending}
  because: The autoscaler only sets a number. The scheduler finds no node with 500m left to reserve.
- say: The autoscaler stops at two pods.
  when: {shows: Running, lacks: '(web-.*){3}'}
  because: The autoscaler never looks at the nodes, so it does not know what fits.
- say: A third pod runs on the unused CPU.
  when: {shows: '(Running.*){3}', lacks: node-2}
  because: The scheduler counts requests, and the idle app's request holds its room.
- say: The autoscaler adds a node.
  when: {shows: node-2}
  because: That takes a node autoscaler, which is a separate program.
conclusion: The autoscaler asks for more pods, whether or not the nodes have room for them.
try: Type `add_node`, and press End. What happens to the waiting pod?
