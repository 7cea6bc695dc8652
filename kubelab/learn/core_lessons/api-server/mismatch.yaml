# The selector says app=web, but the pods would be labeled app=website.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: website}
    spec:
      containers: [{name: nginx, image: "nginx:1.27"}]
