apiVersion: v1
kind: Secret
metadata:
  name: $secret
stringData:
  $key: not-a-real-key
