kind: Question
title: What if some nodes are busier?
ask: The new pod report fits on all three nodes. Which one does the scheduler choose?
view: scheduler
subject: {pod: report}
files: [report.yaml]
start: {apply: [loaded.yaml]}
then: |
  kubectl apply -f report.yaml
  settle
options:
- say: node-1, to fill it up first.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: node-1}
  because: Packing is the MostAllocated strategy. The default, LeastAllocated, prefers the emptiest node.
- say: node-2, which is the emptiest.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: node-2}
  because: Every node that fits gets a score, and by default more unrequested CPU and memory score higher.
- say: node-3, which is in the middle.
  when: {kubectl: "get pod report -o jsonpath={.spec.nodeName}", says: node-3}
  because: The scheduler does not aim for the middle. It adds up scores, and free room scores higher.
try: Drag the CPU slider up. In which order do the nodes drop out?
