# Three pods with fixed names. Each serves HTTP on port 8080 and UDP on port 8081, and fails its
# readiness probe while it has the file /tmp/unready.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Pod
  metadata: {name: web-1, labels: {app: web}}
  spec: &spec
    containers:
    - name: app
      image: registry.k8s.io/e2e-test-images/agnhost:2.53
      args: [netexec]
      readinessProbe:
        exec: {command: [sh, -c, "if [ -e /tmp/unready ]; then echo overloaded; exit 1; fi"]}
        periodSeconds: 2
- apiVersion: v1
  kind: Pod
  metadata: {name: web-2, labels: {app: web}}
  spec: *spec
- apiVersion: v1
  kind: Pod
  metadata: {name: web-3, labels: {app: web}}
  spec: *spec
