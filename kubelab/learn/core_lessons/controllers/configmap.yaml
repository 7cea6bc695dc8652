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
options:
- say: The running pods see blue within a minute.
  when: {kubectl: exec deploy/web -- printenv COLOR, says: blue}
  because: That is true of a ConfigMap that is mounted as files. Environment variables are set when a container starts.
- say: The Deployment replaces its pods.
  when: {kubectl: get events --field-selector=reason=Killing -o name, matches: web}
  because: Only a change to the pod template starts a rollout, and the template has just the ConfigMap's name.
- say: The pods see red until they are restarted.
  when: {kubectl: exec deploy/web -- printenv COLOR, says: red}
  because: Environment variables are set when a container starts, and no controller restarts pods for a ConfigMap.
try: Type `kubectl rollout restart deployment web` to give the pods the new value.
