apiVersion: apps/v1
kind: Deployment
metadata:
  name: ___
spec:
  replicas: ___
  selector:
    matchLabels:
      ___: ___
  template:
    metadata:
      labels:
        ___: ___
    spec:
      # Put the containers and the volumes of your pod here, indented like this line.
