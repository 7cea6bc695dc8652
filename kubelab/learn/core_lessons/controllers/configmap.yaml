kind: Question
title: What if I change a ConfigMap?
ask: web's pods get COLOR=red from a ConfigMap, as an environment variable. You change it to blue. What do they see?
start:
  do: |
    kubectl create configmap settings --from-literal=COLOR=red
    kubectl create deployment web --image=nginx:1.27 --replicas=0
    kubectl set env deployment web --from=configmap/settings
    kubectl scale deployment web --replicas=3
    settle
then: |
  kubectl patch configmap settings -p '{"data": {"COLOR": "blue"}}'
  skip 2m
evidence:
- kubectl exec deploy/web -- printenv COLOR
- kubectl get pods
options:
- say: The same pods soon see blue.
  when: {shows: '^blue.*(Running +0 +\d+m.*){3}'}
  because: That is true of a ConfigMap that is mounted as files. Environment variables are set when a container starts.
- say: New pods start, and see blue.
  when: {shows: '^blue.*Running +0 +\d+s'}
  because: Only a change to the pod template starts a rollout, and the template has just the ConfigMap's name.
- say: The same pods still see red.
  when: {shows: '^red'}
  because: Environment variables are set when a container starts, and no controller restarts pods for a ConfigMap.
conclusion: A container keeps the environment variables with which it started.
try: Type `kubectl rollout restart deployment web` to give the pods the new value.
