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
    both of the controller's selectors in one item: [*path, *proxy, "echo '      podSelector: {matchLabels: {app: ingress-nginx}}' >> site/policy.yaml", *apply]
  wrong:
    forget the policy: [*path, *apply]
    forget the path: [*proxy, *apply]
    both selectors in one item: [*path, *proxy, "sed -i 's/- namespaceS/  namespaceS/' site/policy.yaml", *apply]
    an exact path: [*path, *proxy, "sed -i '/api/s/Prefix/Exact/' site/ingress.yaml", *apply]
    a wrong port in the Ingress: [*path, *proxy, "sed -i '/api/s/80/8000/' site/ingress.yaml", *apply]
    the Service's port in the policy: [*path, *proxy, "echo '    ports: [{port: 80}]' >> site/policy.yaml", *apply]
    allow every namespace: [*path, "echo '    - namespaceSelector: {}' >> site/policy.yaml", *apply]
    replace the shop's permission: [*path, "sed -i '/- podSelector/,$d' site/policy.yaml", *proxy, *apply]
    a wildcard: [*path, *proxy, "sed -i 's|/v1,|/v1/*,|' site/ingress.yaml", *apply]
    the real controller's label: [*path, *proxy, "echo '      podSelector: {matchLabels: {app.kubernetes.io/name: ingress-nginx}}' >> site/policy.yaml", *apply]
    a label that the namespace lacks: [*path, *proxy, "sed -i 's|kubernetes.io/metadata.||' site/policy.yaml", *apply]
    only a podSelector: [*path, "echo '    - podSelector: {matchLabels: {app: ingress-nginx}}' >> site/policy.yaml", *apply]
    the controller's selectors in two items: [*path, *proxy, "echo '    - podSelector: {matchLabels: {app: ingress-nginx}}' >> site/policy.yaml", *apply]
    a misspelled Service: [*path, *proxy, "sed -i s/api,/apis,/ site/ingress.yaml", *apply]
    an Ingress without a class: [*proxy, "kubectl create ingress api --rule='shop.example.com/v1*=api:80'", *apply]
    a policy for other pods: [*path, *proxy, "sed -i 's/app: api/app: apis/' site/policy.yaml", *apply]
    a policy that was renamed: ["sed 's/name: api/name: open/; /- from/,$d' site/policy.yaml > open", "echo '  - {}' >> open", kubectl apply -f open, *path, *proxy, *apply]
  feedback:
    forget the policy: no namespaceSelector matches ingress-nginx
    forget the path: shop answer, by the rule `/`
    both selectors in one item: under one dash must both match
    an exact path: has the pathType Exact
    a wrong port in the Ingress: no port 8000, only 80
    the Service's port in the policy: on port 80, but the connection is to port 8080
    allow every namespace: from any pod in any namespace
    replace the shop's permission: traffic from any pod in namespace ingress-nginx
    a wildcard: because * is no wildcard
    the real controller's label: the client has the label app=ingress-nginx
    a label that the namespace lacks: has the label kubernetes.io/metadata.name=ingress-nginx
    only a podSelector: no namespaceSelector
    the controller's selectors in two items: that has the controller's label
    a misspelled Service: apis, which does not exist
    an Ingress without a class: no ingressClassName
    a policy for other pods: No NetworkPolicy selects
    a policy that was renamed: Your files work on a new cluster, but this one still has the NetworkPolicy open
