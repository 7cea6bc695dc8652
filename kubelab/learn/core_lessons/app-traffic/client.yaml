apiVersion: v1
kind: Pod
metadata:
  name: client
  labels: {app: client}
spec:
  # This stands in for a public DNS record with the address of the controller's load balancer.
  hostAliases: [{ip: 203.0.113.1, hostnames: [shop.example.com]}]
  containers: [{name: tools, image: curlimages/curl, command: [sleep, infinity]}]
