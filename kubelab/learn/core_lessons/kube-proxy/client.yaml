apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  nodeName: node-1
  containers: [{name: tools, image: curlimages/curl, command: [sleep, infinity]}]
