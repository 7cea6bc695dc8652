title: Week 16
items:
- ckad/private-registry
- ckad/ingress-https
- week16/drain
- week16/secret
