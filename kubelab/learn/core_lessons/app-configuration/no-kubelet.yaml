kind: Question
title: What if I change a setting while a kubelet is down?
ask: web has a pod on each node, and node-1's kubelet is stopped. You change the color to red. Where does the file change?
files: [settings-red.yaml]
start:
  nodes: 2
  with: {dns: false}
  apply: [settings.yaml, web.yaml]
  # Without the toleration, the story would go on until the pod on node-1 is replaced.
  do: |
    kubectl patch deployment web -p '{"spec":{"template":{"spec":{"tolerations":[{"operator":"Exists","effect":"NoExecute"}]}}}}'
    settle
    kubectl delete pods -l app=web
    settle
    stop kubelet/node-1
    skip 1m
then: |
  kubectl apply -f settings-red.yaml
  skip 2m
evidence:
- ssh node-1 'cat /var/lib/kubelet/pods/*/volumes/*/config/color'
- ssh node-2 'cat /var/lib/kubelet/pods/*/volumes/*/config/color'
options:
- say: On both of the nodes.
  when: {shows: '^red\s+red'}
  because: The API server only stores the ConfigMap. It takes a kubelet to write the files on its node.
- say: On node-2 alone.
  when: {shows: '^blue\s+red'}
  because: Each kubelet refreshes the files of its own node's pods, and no other component does.
- say: On neither node.
  when: {shows: '^blue\s+blue'}
  because: The kubelets work independently, so the one on node-2 still refreshes its pod's file.
conclusion: Only the kubelet on a pod's own node can deliver a changed setting to it.
try: Type `kubectl describe configmap settings`. Which color does the control plane have?
