apiVersion: v1
kind: Secret
metadata:
  name: payment
stringData:
  token: tulip
