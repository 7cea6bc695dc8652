title: Week 15
items:
- cka/upgrade-control-plane
- cka/one-disk-two-nodes
- cka/gateway-route
- ckad/ingress-https
- app-autoscaling/rush
- cka/node-port
- week15/peak
- week15/wiki
