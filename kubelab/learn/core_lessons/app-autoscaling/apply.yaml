kind: Question
title: What if I apply an autoscaled app again?
ask: The autoscaler has grown web to 3 pods, and you apply its unchanged manifest again. What happens?
files: [web.yaml]
start:
  nodes: 2
  apply: [service.yaml]
  do: |
    kubectl apply -f web.yaml
    settle
    load http://web/ 6
    skip 45s
    kubectl apply -f hpa.yaml
    skip 1m
then: |
  kubectl apply -f web.yaml
  skip 1m
evidence:
- kubectl get events -o custom-columns=:.message | grep 'Scaled down'
- kubectl get deployment web --no-headers
options:
- say: web drops to 1 pod, and grows again.
  when: {shows: 'from [2-5] to 1.*web +\d/[2-5]'}
  because: kubectl writes the file's replicas, and the autoscaler later writes its own number again.
- say: web drops to 1 pod, and stays there.
  when: {shows: 'from [2-5] to 1.*web +1/1'}
  because: The autoscaler is still at work. At its next check, it scales web up again.
- say: web keeps its 3 pods the whole time.
  when: {shows: 'web +3/3', lacks: 'from [2-5] to 1'}
  because: The file is unchanged, but it differs from the cluster, so kubectl sets replicas back to 1.
conclusion: Applying a manifest that sets `replicas` overwrites the autoscaler's number.
try: Type `kubectl get pods`, and compare the ages of the pods.
