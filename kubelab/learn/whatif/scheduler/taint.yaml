kind: Question
title: What if a node is tainted?
ask: node-2 has the most room, but you taint it. Where does the new pod report go?
view: scheduler
subject: {pod: report}
files: [report.yaml]
start: {apply: [loaded.yaml]}
then: |
  kubectl taint node node-2 dedicated=gpu:NoSchedule
  kubectl apply -f report.yaml
  settle
options:
- say: To node-2 anyway.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: node-2}
  because: A NoSchedule taint is a filter. It removes the node before any score is computed.
- say: To node-3, the next emptiest.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: node-3}
  because: The taint filters node-2 out, and node-3 has the best score of the rest. Pods already on node-2 stay.
- say: Nowhere. It waits for node-2.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: ""}
  because: The scheduler has no favorite to wait for. It picks the best of the nodes that pass its filters.
try: Give report a toleration for the taint. Which node would win then?
