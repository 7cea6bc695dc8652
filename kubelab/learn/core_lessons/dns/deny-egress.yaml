apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-to-api}
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
  - to:
    - podSelector:
        matchLabels: {app: api}
