kind: Question
title: A user without a role
view: api_server
ask: Ann has no role. What happens when she creates a ConfigMap?
start: {nodes: 1}
then: |
  ! kubectl create configmap theme --as=ann
options:
- say: The API server refuses it.
  when: {kubectl: get configmap theme, fails: NotFound}
  because: RBAC denies whatever no role allows.
- say: The API server stores it.
  when: {kubectl: get configmap theme}
  because: That would take a role.
