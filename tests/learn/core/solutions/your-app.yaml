your-app/write:
  right:
    generated files:
    - &deployment kubectl create deployment greeter --image=hashicorp/http-echo:1.0 --replicas=2 --dry-run=client -o yaml > app/deployment.yaml
    - &env "sed -i 's/resources: {}/env:\\n        - name: ECHO_TEXT\\n          value: Welcome/' app/deployment.yaml"
    - &service kubectl create service clusterip greeter --tcp=9000:5678 --dry-run=client -o yaml > app/service.yaml
    - &apply kubectl apply -f app/
    other labels, a named port and a NodePort:
    - *deployment
    - *env
    - *service
    - "sed -i 's/app: greeter/tier: front/; s/targetPort: 5678/targetPort: http/; s/ClusterIP/NodePort/' app/*.yaml"
    - "sed -i 's/env:/ports: [{name: http, containerPort: 5678}]\\n        &/; s|hashicorp|docker.io/&|' app/deployment.yaml"
    - *apply
    one file with Windows line endings and a byte order mark:
    - *deployment
    - *env
    - *service
    - printf '\xef\xbb\xbf---\n' > app/all.yml
    - cat app/service.yaml >> app/all.yml; echo --- >> app/all.yml; cat app/deployment.yaml >> app/all.yml
    - sed -i 's/$/\r/' app/all.yml
    - rm app/service.yaml; printf '' > app/deployment.yaml
    - *apply
    in stages, with expose:
    - *deployment
    - *apply
    - kubectl expose deployment greeter --port=9000 --target-port=5678 --dry-run=client -o yaml > app/service.yaml
    - *env
    - *apply
    exported from the cluster:
    - &create kubectl create deployment greeter --image=hashicorp/http-echo:1.0 --replicas=2
    - &set kubectl set env deployment/greeter ECHO_TEXT=Welcome
    - &expose kubectl expose deployment greeter --port=9000 --target-port=5678
    - kubectl get deployment greeter -o yaml > app/deployment.yaml
    - kubectl get service greeter -o yaml > app/service.yaml
    a ConfigMap:
    - *deployment
    - *service
    - kubectl create configmap text --from-literal=ECHO_TEXT=Welcome --dry-run=client -o json > app/text.json
    - "sed -i 's/resources: {}/envFrom: [{configMapRef: {name: text}}]/' app/deployment.yaml"
    - *apply
  wrong:
    empty files: [*apply]
    not applied: [*deployment, *env, *service]
    no files: [*create, *set, *expose]
    no Service: [*deployment, *env, *apply]
    a misspelled image: [*deployment, sed -i s/p-echo:/pecho:/ app/deployment.yaml, *apply]
    one replica: [*deployment, sed -i /replicas/d app/deployment.yaml, *apply]
    no variable: [*deployment, *service, *apply]
    the variable only in the cluster: [*deployment, *service, *apply, *set]
    swapped ports: [*deployment, *env, *service, "sed -i 's/ port: 9000/ port: 5678/; s/Port: 5678/Port: 9000/' app/service.yaml", *apply]
    no targetPort: [*deployment, *env, *service, sed -i /targetPort/d app/service.yaml, *apply]
    an undeclared port name: [*deployment, *env, *service, "sed -i 's/Port: 5678/Port: http/' app/service.yaml", *apply]
    a copied selector: [*deployment, *env, *service, "sed -i 's/app: greeter/app: hello/' app/service.yaml", *apply]
    no selector: [*deployment, *env, *service, "sed -i '/selector/d; /app:/d' app/service.yaml", *apply]
    no separator: [*deployment, *env, *service, cat app/service.yaml >> app/deployment.yaml, rm app/service.yaml, *apply]
    a leftover with the old name:
    - *deployment
    - "sed 's/name: greeter/name: hello/' app/deployment.yaml | kubectl apply -f -"
    - *env
    - *service
    - *apply
  feedback:
    not applied: Press Apply
    no Service: no service greeter
    a misspelled image: hashicorp/httpecho
    one replica: asks for 1 replica
    no variable: hello-world
    the variable only in the cluster: the files alone
    swapped ports: its clients port 5678
    no targetPort: is 9000, where nothing is listening. The Service selects the pods with app=greeter, which listen on 5678
    an undeclared port name: the port that its targetPort names
    a copied selector: no pod matches app=hello. The pods of Deployment greeter have app=greeter
    no selector: no selector
    no separator: put a line with ---
    a leftover with the old name: hello
