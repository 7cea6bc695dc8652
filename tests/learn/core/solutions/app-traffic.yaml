app-traffic/publish:
  right:
    a second path and a second client:
    - &path "echo '      - {path: /v1, pathType: Prefix, backend: {service: {name: api, port: {number: 80}}}}' >> site/ingress.yaml"
    - &proxy "echo '    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}' >> site/policy.yaml"
    - &apply kubectl apply -f site/
    a second Ingress, and only the pod's port:
    - kubectl create ingress api --class=nginx --rule='shop.example.com/v1*=api:80' --dry-run=client -o yaml > site/api.yaml
    - *proxy
    - "echo '    ports: [{port: 8080}]' >> site/policy.yaml"
    - *apply
    a second policy, for only the controller's pods:
    - *path
    - "sed 's/name: api/name: proxy/; s/app: shop/app: ingress-nginx/' site/policy.yaml > site/proxy.yaml"
    - "echo '      namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}' >> site/proxy.yaml"
    - *apply
  wrong:
    forget the policy: [*path, *apply]
    forget the path: [*proxy, *apply]
    both selectors in one item: [*path, *proxy, "sed -i 's/- namespaceS/  namespaceS/' site/policy.yaml", *apply]
    an exact path: [*path, *proxy, "sed -i '/api/s/Prefix/Exact/' site/ingress.yaml", *apply]
    a wrong port in the Ingress: [*path, *proxy, "sed -i '/api/s/80/8000/' site/ingress.yaml", *apply]
    the Service's port in the policy: [*path, *proxy, "echo '    ports: [{port: 80}]' >> site/policy.yaml", *apply]
    allow every namespace: [*path, "echo '    - namespaceSelector: {}' >> site/policy.yaml", *apply]
    replace the shop's permission: [*path, "sed -i '/- podSelector/,$d' site/policy.yaml", *proxy, *apply]
  feedback:
    forget the policy: only traffic from app=shop in namespace default
    forget the path: ingress shop with path /,
    both selectors in one item: only traffic from app=shop in namespace ingress-nginx
    an exact path: pathType Prefix Exact
    a wrong port in the Ingress: port.number 80 8000
    the Service's port in the policy: on port 80, but the connection is to port 8080
    allow every namespace: client cannot connect to api directly
    replace the shop's permission: only traffic from any pod in namespace ingress-nginx
