# Right solutions that differ from the model. The marks are model-labelled.
project/pod:
  right:
    the ConfigMap comes much later:
    - model: true
    - kubectl apply -f shop/pod.yaml
    - skip 270s
    - kubectl apply -f shop/
project/probes:
  right:
    patient probes and a generated Secret:
    - model: true
    - kubectl create secret generic $secret --from-literal=$key=x --dry-run=client -o yaml > shop/secret.yaml
    - {edit: shop/deployment.yaml, old: "readinessProbe:", new: "readinessProbe:\n          initialDelaySeconds: 30\n          periodSeconds: 20"}
    - {edit: shop/deployment.yaml, old: "livenessProbe:", new: "livenessProbe:\n          initialDelaySeconds: 60\n          periodSeconds: 30"}
    - kubectl apply -f shop/
project/service:
  right:
    a NodePort with a named port:
    - {edit: shop/deployment.yaml, old: "- containerPort: $port", new: "- {name: http, containerPort: $port}"}
    - kubectl expose deployment $app --type=NodePort --port=$service_port --target-port=http --dry-run=client -o yaml > shop/service.yml
    - kubectl apply -f shop/
project/finale:
  right:
    two replicas and a budget:
    - model: true
    - {edit: shop/backend.yaml, old: "replicas: 3", new: "replicas: 2"}
    - kubectl create pdb one -n $namespace --selector=app=$backend --min-available=1 --dry-run=client -o yaml > shop/budget.yaml
    - kubectl apply -f shop/
