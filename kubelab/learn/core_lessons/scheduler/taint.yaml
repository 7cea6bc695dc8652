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
options:
- say: It goes to the tainted node anyway.
  when: {kubectl: "get pod app-1 -o jsonpath={.spec.nodeName}", says: node-2}
  because: A NoSchedule taint is a filter. It removes the node before any score is computed.
- say: It goes to the best untainted node.
  when: {kubectl: "get pod app-1 -o jsonpath={.spec.nodeName}", says: node-3}
  because: The taint filters node-2 out, and node-3 has the best score of the rest. Pods already on node-2 stay.
- say: It waits for the tainted node.
  when: {kubectl: "get pod app-1 -o jsonpath={.spec.nodeName}", says: ""}
  because: The scheduler has no favorite to wait for. It picks the best of the nodes that pass its filters.
try: Press + Add a rule, and add a toleration. Which node would win then?
