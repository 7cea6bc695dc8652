apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-shop
spec:
  podSelector:
    matchLabels: {app: api}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: shop}
