kind: Task
title: Change a running app's setting
text: |
  The app `web` gets its environment variable `MODE` from the ConfigMap `settings`. Change it there from `test` to `live`,
  and make sure that the app sees the new value. To find out what a pod sees, click it and choose More > Environment variables.
start:
  do: |
    kubectl create configmap settings --from-literal=MODE=test
    kubectl create deployment web --image=nginx --replicas=0
    kubectl set env deployment web --from=configmap/settings
    kubectl scale deployment web --replicas=1
    settle
checks:
- that: the ConfigMap says live
  kubectl: get configmap settings -o jsonpath={.data.MODE}
  says: live
- that: the running container sees live
  kubectl: exec deployment/web -- printenv MODE
  says: live
hints:
- Click etcd, choose Objects > ConfigMap settings, and press Set a value. When does a container get its environment?
- After you have set the value, click the Deployment and choose Roll out > Restart all pods.
solution: |
  kubectl patch configmap settings -p '{"data": {"MODE": "live"}}'
  kubectl rollout restart deployment web
cheats:
- |
  kubectl patch configmap settings -p '{"data": {"MODE": "live"}}'
  skip 2m
- kubectl set env deployment web MODE=live
