kind: Question
title: What if a user lacks permission?
ask: The user ann has the role view, and she tries to delete web. What happens?
view: api_server
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl create rolebinding ann-views --clusterrole=view --user=ann
    settle
then: "! kubectl delete deployment web --as=ann"
evidence:
- 1
- kubectl get deployment web
options:
- say: The API server deletes the Deployment.
  when: {shows: NotFound}
  because: RBAC denies whatever no role allows, and the role view has only get, list and watch.
- say: The API server refuses the request.
  when: {result: 1, fails: Forbidden}
  because: The API server authenticates and authorizes every request first. Nothing is stored, so no controller hears of it.
- say: A controller restores the Deployment.
  when: {result: 1, matches: deleted}
  because: Controllers see only what is stored, and do not know who asked. Permissions are checked before that.
conclusion: The request ends at authorization, with 403 Forbidden.
try: Type `kubectl get deployment web --as=ann`, and step. What allows that?
