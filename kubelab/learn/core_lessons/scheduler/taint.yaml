kind: Question
title: What if a node is tainted?
ask: node-2 has the most room, but you taint it. Where does the new pod app-1 go?
view: scheduler
subject: {pod: app-1}
files: [app-1.yaml]
start: {apply: [loaded.yaml]}
then: |
  kubectl taint node node-2 dedicated=gpu:NoSchedule
  kubectl apply -f app-1.yaml
  settle
evidence:
- kubectl describe node node-2 | grep Taints
- kubectl events --for pod/app-1 | grep Scheduled
options:
- say: It goes to node-2 anyway.
  when: {shows: to node-2}
  because: A NoSchedule taint is a filter. It removes the node before any score is computed.
- say: It goes to another node.
  when: {shows: 'to node-[13]'}
  because: The taint filters node-2 out, and node-3 has the best score of the rest. Pods already on node-2 stay.
- say: It waits for node-2.
  when: {shows: Taints, lacks: assigned}
  because: The scheduler has no favorite to wait for. It picks the best of the nodes that pass its filters.
conclusion: A `NoSchedule` taint filters a node out for every new pod that does not tolerate it.
try: Press + Add a rule, choose Toleration…, and press Preview. Which node would win then?
