"""A beginner's first Deployment and Service, and mistakes in them."""

APP = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - name: nginx
        image: nginx:1.27
        ports:
        - containerPort: 80
        env:
        - name: COLOR
          value: red
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
---
apiVersion: v1
kind: Service
metadata:
  name: front
spec:
  type: NodePort
  selector:
    app: web
  ports:
  - port: 8080
    targetPort: 80
"""
ENV = "- name: COLOR\n          value: red"
PORT = "- port: 8080\n    targetPort: 80"
IMAGE = "image: nginx:1.27"
BESIDE = f"{IMAGE}\n        "
SELECTOR = "  selector:\n    matchLabels:\n      app: web\n"
LABELS = "    metadata:\n      labels:\n        app: web\n"
# The right text, what replaces it, and a part of the first message.
MISTAKES = [
    ("apiVersion: apps/v1\n", "", "Add `apiVersion: apps/v1`"),
    ("apiVersion: apps/v1", "version: '3'", "`apiVersion: apps/v1`"),
    ("apiVersion: v1", "apiversion: v1", "`apiVersion: v1`"),
    ("apiVersion: apps", " apiVersion: apps", "Unindent this line by 1"),
    ("apps/v1", "app/v1", "needs apiVersion: apps/v1"),
    ("apiVersion: v1", "apiVersion: 1", "needs apiVersion: v1"),
    ("kind: Service\n", "", "Add `kind: Service`"),
    ("kind: Service", "Kind: Service", "`kind: Service`"),
    ("Deployment", "Deploymnet", "kind: Deployment"),
    ("Deployment", "deployment", "kind: Deployment"),
    ("apps/v1\nkind: Deployment", "v1\nkind: Pod", "Write kind: Deployment"),
    ("  name: shop", "\xa0\xa0name: shop", "special spaces"),
    ("- name: nginx", "- nginx", "`- name: nginx`"),
    ("- name: nginx\n  ", "name: nginx\n", "`- name: nginx`"),
    ("containers:", "restartPolicy: unless-stopped\n      containers:", "must be Always."),
    ("memory:", "ram:", "cpu and memory"),
    ("---\n", "", "line with ---"),
    ("---", "--", "three dashes"),
    ("---", "----", "three dashes"),
    ("metadata:\n  name: shop\n", "", "Add `metadata:`"),
    ("metadata:\n  name: shop", "name: shop", "name belongs under metadata"),
    ("  name: shop", "name: shop", "Indent this line by 2"),
    ("name: shop", "name: My_Shop", "my-shop"),
    ("name: shop", "name:shop", "`name: shop`"),
    ("name: front", "name: front.app", "front-app"),
    ("replicas: 2", 'replicas: "2"', "`replicas: 2`"),
    ("replicas: 2", "replicas = 2", "`replicas: 2`"),
    ("replicas: 2", "Replicas: 2", "Write replicas"),
    ("replicas: 2", "deploy:\n    replicas: 2", "without deploy"),
    ("  replicas", "   replicas", "Unindent this line by 1"),
    ("replicas: 2", "strategy:\n    maxSurge: 1", "Add `rollingUpdate:`"),
    ("replicas: 2", "strategy: Recreate", "`type: Recreate`"),
    (SELECTOR, "", "`matchLabels:` below it, and `app: web`"),
    (SELECTOR, "  selector:\n    app: web\n", "Add `matchLabels:`"),
    (SELECTOR, "  selector: app=web\n", "`matchLabels:`"),
    ("matchLabels:\n      app: web", "matchLabels: {app:web}", "Write `app: web`"),
    (LABELS, "", "under spec.template.metadata.labels"),
    (LABELS, "    labels:\n      app: web\n", "Add `metadata:`"),
    ("        app: web", "        app: wbe", "Make them the same"),
    ("        app: web", "        - app=web", "`app: web` below it, without a dash"),
    ("        app: web", "        app: my web", "`app: my-web`"),
    ("    spec:\n      containers:", "    containers:", "Add `spec:`"),
    ("    spec:", "  spec:", "spec belongs under spec.template"),
    ("      containers:\n", "", "Add `containers:`"),
    ("containers:", "container:", "Write containers"),
    ("containers:", "containers", "`containers:`"),
    ("- name: nginx", "  name: nginx", "`- name: nginx`"),
    ("- name: nginx", "-name: nginx", "`- name: nginx`"),
    ("- name: nginx", " nginx:", "`- name: nginx`"),
    ("- name: nginx\n        ", "- ", "Add `name:`"),
    ("- name: nginx", "- container_name: nginx", "Write name"),
    (f"  {IMAGE}", f"- {IMAGE}", "Replace the dash"),
    (f"  {IMAGE}", IMAGE, "Indent this line by 2"),
    (f"        {IMAGE}\n", "", "Add `image:`"),
    (IMAGE, "image: nginx: 1.27", "`image: nginx:1.27`"),
    (IMAGE, 'image: "nginx', "Close the quote"),
    (IMAGE, "build: .", "does not build"),
    (IMAGE, BESIDE + "restart: always", "Delete restart"),
    (IMAGE, BESIDE + "command: sleep 10", '["sleep", "10"]'),
    (IMAGE, BESIDE + "args: [sleep, 10]", '"10"'),
    (IMAGE, BESIDE + "volumes: [./html:/html]", "volumeMounts"),
    (IMAGE, BESIDE + "imagePullPolicy: always", "`imagePullPolicy: Always`"),
    (IMAGE, BESIDE + "replicas: 3", "already set under spec"),
    (IMAGE, BESIDE + "readinessProbe: {path: /, port: 80}", "Add `httpGet:`"),
    ("- containerPort: 80", "- 8080:80", "`- containerPort: 80`"),
    ("containerPort: 80", "containerPort: 8080:80", "`- containerPort: 80`"),
    ("containerPort: 80", "containerPort:80", "`- containerPort: 80`"),
    ("containerPort: 80", "port: 80", "Write containerPort"),
    ("ports:\n        - containerPort: 80", "port: 80", "`- containerPort: 80`"),
    ("ports:\n        - containerPort", "containerPort", "Add `ports:`"),
    ("env:", "environment:", "Write env"),
    (ENV, "- COLOR=red", "`- name: COLOR`, with `value: red`"),
    (ENV, "  PORT: 80", '`- name: PORT`, with `value: "80"`'),
    (ENV, "- COLOR: red", "`- name: COLOR`"),
    (ENV, "- NAME: red", "`- name: NAME`"),
    ("value: red", "value: yes", '`value: "yes"`'),
    ("value: red", "value: Note: hi", "in quotes"),
    ("resources:\n          requests", "requests", "Add `resources:`"),
    ("          requests:\n", "", "under limits or under requests"),
    ("64Mi", "64MB", "`memory: 64Mi`"),
    ("100m", "1 core", "number of cores"),
    ("NodePort", "nodeport", "`type: NodePort`"),
    ("selector:\n    app: web", "selector: web", "`app: web`"),
    ("selector:\n    app: web", "selector:\n  app: web", "Indent this line by 2"),
    (f"  ports:\n  {PORT}\n", "", "Add `ports:`"),
    (PORT, '- "8080:80"', "`- port: 8080`, with `targetPort: 80`"),
    (PORT, "- targetPort: 80", "Add `port:`"),
    ("targetPort: 80", 'targetPort: "80"', "without quotes"),
    ("targetPort: 80", "containerPort: 80", "Write targetPort"),
    ("targetPort: 80", "nodePort: 80", "from 30000 to 32767"),
    ("targetPort: 80", "protocol: HTTP", "SCTP, TCP or UDP"),
    ("  targetPort", "- targetPort", "Replace the dash"),
    (ENV, '- COLOR="a b"', '`value: "a b"`'),
    (ENV, "- COLOR = red", "`value: red`"),
    (ENV, "- name: COLOR=red", "`value: red`"),
    (ENV, "- Name: COLOR", "Write name instead"),
    (ENV, ENV.replace(": ", ":"), "`- name: COLOR`"),
    (IMAGE, BESIDE + "command: date && sleep 9", '["sh", "-c", "date && sleep 9"]'),
    ("targetPort: 80", "nodePort: 30080:80", "`nodePort: 30080`"),
    ("targetPort: 80", "targetPort: 80/TCP", "only the number 80"),
    ("containerPort: 80", "containerPort: 53/udp", "`protocol: UDP`"),
    ("value: red", r'value: "\UFFFFFFFF"', "single quotes"),
    ("value: red", r'value: "C:\Users"', "single quotes"),
    ("value: red", "value: r\x01ed", "control character"),
    ("value: red", "value: {{ color }}", "in quotes"),
    ("replicas: 2", "replica:\t2", "Write replicas"),
    ("replicas: 2", "'-': 2", "no field"),
    ("replicas: 2", "paused: &a no\n  replica: &a 2", "Write replicas"),
    ("red\n        resources:", "|\n            ---\n        resources", "`resources:`"),
    (IMAGE, BESIDE + "arg:\n        - |\n          \xa0a: b", "Write args"),
    ("red\n        resources", "|\n            \xa0a: b\n        resource", "Write resources"),
]
