kind: Question
title: What if the emptiest nodes run the same app?
ask: node-3 is the fullest node, but the only one without a web pod. Where does web-3 go?
view: scheduler
subject: {pod: web-3}
files: [web-3.yaml]
start:
  with: {dns: false}
  apply: [two-replicas.yaml]
then: |
  kubectl apply -f web-3.yaml
  settle
evidence:
- kubectl get pod web-3 -o wide
options:
- say: It goes to the fullest node.
  when: {shows: 'web-3 [^\n]*node-3'}
  because: node-3 loses points for having less room, but gains more for having no web pod.
- say: It goes to a node with more room.
  when: {shows: 'web-3 [^\n]*node-[12]'}
  because: Free room is only one of the scores. Spreading an app's pods is another, and it counts double.
- say: It waits for an empty node.
  when: {shows: 'web-3 [^\n]*Pending'}
  because: If any node passes the filters, the scheduler takes the best one, however low its score is.
conclusion: The scheduler prefers to keep an app's pods apart, even on a fuller node.
try: Drag the CPU request slider up to 3. May two web pods share a node?
