apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  containers:
  - name: tools
    image: registry.k8s.io/e2e-test-images/jessie-dnsutils:1.3
    command: [sleep, infinity]
