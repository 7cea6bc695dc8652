about: Service accounts, their tokens, and what a pod gets of them
steps:
- create:
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}, automountServiceAccountToken: false, imagePullSecrets: [{name: reg}]}
  - {apiVersion: v1, kind: Secret, metadata: {name: long, annotations: {kubernetes.io/service-account.name: robot}}, type: kubernetes.io/service-account-token}
  - {apiVersion: v1, kind: Secret, metadata: {name: lost, annotations: {kubernetes.io/service-account.name: nobody}}, type: kubernetes.io/service-account-token}
  - {apiVersion: v1, kind: Secret, metadata: {name: none}, type: kubernetes.io/service-account-token}
  - {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {serviceAccountName: robot, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {containers: [{name: c, image: nginx, volumeMounts: [{name: x, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]}], volumes: [{name: x, emptyDir: {}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: c}, spec: {serviceAccountName: nobody, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: d}, spec: {serviceAccount: robot, automountServiceAccountToken: true, imagePullSecrets: [{name: own}], containers: [{name: c, image: nginx}]}}
- see: pods serviceaccounts
- kubectl: get secrets
- kubectl: get secret long -o jsonpath={.metadata.annotations}
- post: serviceaccounts/robot/token
  body: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {expirationSeconds: 10}}
- post: serviceaccounts/robot/token
  body: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {expirationSeconds: 600, boundObjectRef: {kind: Pod, apiVersion: v1, name: b}}}
- post: serviceaccounts/nobody/token
  body: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {}}
- delete: serviceaccounts/robot
- sleep: 2
- kubectl: get secrets
- delete: serviceaccounts/default
- sleep: 2
- see: serviceaccounts
- kubectl: describe serviceaccount default
