title: Three lessons and week 11
items:
- 2-api-server.ipynb
- 4-controllers.ipynb
- 7-kube-proxy.ipynb
- week11/proxy
- week11/quotas
- week11/outage
