kind: Question
title: What if I release while kube-proxy is down?
ask: kube-proxy has stopped on the only node, and you release version 2. What happens to the rollout, and to requests?
start:
  nodes: 1
  apply: [web.yaml]
  # The node pulls the new image beforehand, which shortens the story.
  do: |
    kubectl run pull --image=kubelab/http:2
    skip 20s
    kubectl delete pod pull
    skip 1m
    load http://web/ 5
    skip 3s
    stop kube-proxy/node-1
    skip 1s
then: |
  kubectl set image deployment web app=kubelab/http:2
  skip 40s
evidence:
- kubectl rollout status deployment web --watch=false
- kubectl exec deploy/web -- curl -sSI -m 3 http://web/ | head -1
options:
- say: It finishes, and requests fail.
  when: {shows: 'successfully.*curl:'}
  because: Only kube-proxy updates the node's rules, so they still lead to the old pod, which is gone.
- say: It finishes, and requests succeed.
  when: {shows: 'successfully.*200 OK'}
  because: The rules stay in the kernel, but they hold the IP address of the old pod, which is gone.
- say: It stalls, and requests succeed.
  when: {shows: 'Waiting.*200 OK'}
  because: The kubelet probes the new pod directly, so the pod becomes Ready without kube-proxy.
conclusion: A rollout finishes without kube-proxy, but requests still go to the old pod's IP address.
try: Type `start kube-proxy/node-1`, and press End. Do requests succeed again?
