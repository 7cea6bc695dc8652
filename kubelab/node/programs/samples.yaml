# The sample apps of well-known tutorials. The pages are kubelab's own. Short responses keep the
# fields that tutorials tell the reader to look for.
#
# images:     The last segment of each image name, or the last two if the name is a common one.
# ports:      The ports to listen on. PORT, HTTP_PORT, *LISTEN or *PORT_NUMBER replaces the first.
# env:        The variables that the app reads, with their defaults. Each is a placeholder.
#             A default can contain `{{ image.tag }}`.
# flags:      The variable that each command-line flag sets.
# login:      The variables that hold the user and the password for the app's database.
# files:      The files that tutorials tell the reader to open, by path.
# testRoutes: Whether /status/CODE and /delay/SECONDS work.
# routes:     The response for each path: a text, or a mapping with `body`, or with `title` and
#             `html`. `needs` and `uses` name a required or an optional server that the app connects to.

- images: [kubernetes-bootcamp]
  ports: [8080]
  files:
    /etc/os-release: |
      PRETTY_NAME="Debian GNU/Linux (simulated by kubelab)"
      NAME="Debian GNU/Linux"
      ID=debian
    /server.js: |
      // kubelab: an outline of the app, not its real source. Editing it has no effect.
      const server = require("http").createServer(greetWithPodName);
      server.listen(8080);
  routes:
    /*:
      body: "Hello Kubernetes bootcamp! | Running on: {{ pod.name }} | v={{ image.major }}\n"
      log: "Running On: {{ pod.name }} | {{ request.method }} {{ request.path }}"

- images: [hello-app]
  ports: [8080]
  env: {PORT: ""}
  routes:
    /*:
      body: "Hello, world!\nVersion: {{ image.version }}.0\nHostname: {{ pod.name }}\n"
      log: "Serving request: {{ request.path }}"

- images: [node-hello]
  ports: [8080]
  routes:
    /*: "Hello Kubernetes!"

- images: [hpa-example]
  ports: [80]
  routes:
    /*: "OK!"

- images: [http-echo]
  ports: [5678]
  env: {ECHO_TEXT: hello-world, LISTEN: ""}
  flags: {text: ECHO_TEXT, listen: LISTEN}
  routes:
    /health: "{\"status\":\"ok\"}\n"
    /*: "{{ ECHO_TEXT }}\n"

- images: [serve_hostname, serve-hostname]
  ports: [9376]
  routes:
    /*: "{{ pod.name }}"

- images: [echo-server]
  ports: [8080]
  env: {PORT: ""}
  routes:
    /*: "Request served by {{ pod.name }}\n\nHTTP/1.1 {{ request.method }} {{ request.path }}\n\n{{ request.headers }}"

- images: [ealen/echo-server]
  ports: [80]
  env: {PORT: ""}
  routes: &request-as-json
    /*: |
      {"hostname": "{{ pod.name }}", "ip": "{{ request.client }}", "method": "{{ request.method }}", "path": "{{ request.path }}", "headers": {{ request.headers.json }}, "body": "{{ request.body }}"}

- images: [http-https-echo]
  ports: [8080]
  env: {HTTP_PORT: ""}
  routes: *request-as-json

- images: [echo-basic]
  ports: [3000]
  env: {HTTP_PORT: ""}
  routes:
    /*: |
      {"path": "{{ request.path }}", "host": "{{ request.host }}", "method": "{{ request.method }}", "headers": {{ request.headers.json }}, "namespace": "{{ pod.namespace }}", "pod": "{{ pod.name }}"}

- images: [echoserver, echoserver-arm]
  ports: [8080]
  routes:
    /*: "\n\nHostname: {{ pod.name }}\n\nPod Information:\n\t-no pod information available-\n\nRequest Information:\n\tclient_address={{ request.client }}\n\tmethod={{ request.method }}\n\treal path={{ request.path }}\n\trequest_uri=http://{{ request.hostname }}:8080{{ request.path }}\n\nRequest Headers:\n{{ request.headers }}"

- images: [whoami]
  ports: [80]
  env: {WHOAMI_PORT_NUMBER: ""}
  flags: {port: WHOAMI_PORT_NUMBER}
  routes:
    /*: |-
      Hostname: {{ pod.name }}
      IP: 127.0.0.1
      IP: {{ pod.ip }}
      RemoteAddr: {{ request.client }}:{{ request.port }}
      {{ request.method }} {{ request.path }} HTTP/1.1
      {{ request.headers }}

- images: [kuard, kuard-amd64, kuard-arm64]
  ports: [8080]
  routes:
    /:
      title: "kuard on {{ pod.name }}"
      html: <p>Version {{ image.tag }}, at the address {{ pod.ip }}.</p>
    /healthy: ok
    /ready: ok
    /env/api: |
      {"env": {{ environment.json }}}

- images: [podinfo]
  ports: [9898, 9797, 9999]
  testRoutes: true
  env: {PORT: "", PODINFO_UI_COLOR: "#34577c", PODINFO_UI_MESSAGE: greetings from podinfo}
  flags: {port: PORT, ui-color: PODINFO_UI_COLOR, ui-message: PODINFO_UI_MESSAGE}
  routes:
    /: &podinfo |
      {"hostname": "{{ pod.name }}", "version": "{{ image.version }}", "color": "{{ PODINFO_UI_COLOR }}", "message": "{{ PODINFO_UI_MESSAGE }}"}
    /api/info: *podinfo
    /version: |
      {"version": "{{ image.version }}"}
    /healthz: &ok |
      {"status": "OK"}
    /readyz: *ok
    /headers: &headers |
      {"headers": {{ request.headers.json }}}
    /env: |
      {"env": {{ environment.json }}}
    /echo: "{{ request.body }}"
    /api/echo: "{{ request.body }}"

- images: [httpbin]
  ports: [80]
  testRoutes: true
  env: {LISTEN: ""}
  flags: {b: LISTEN, bind: LISTEN}
  routes: &httpbin
    /:
      title: httpbin
      html: <p>Try /get, /post, /anything, /headers, /ip, /user-agent, /status/503 or /delay/2.</p>
    /get: &request |
      {"method": "{{ request.method }}", "url": "http://{{ request.host }}{{ request.path }}", "origin": "{{ request.client }}", "headers": {{ request.headers.json }}, "data": "{{ request.body }}"}
    /post: *request
    /put: *request
    /delete: *request
    /anything*: *request
    /headers: *headers
    /ip: |
      {"origin": "{{ request.client }}"}
    /user-agent: |
      {"user-agent": "{{ request.agent }}"}

- images: [go-httpbin]
  ports: [8080]
  testRoutes: true
  env: {PORT: ""}
  flags: {port: PORT}
  routes: *httpbin

- images: [httpenv]
  ports: [8888]
  routes:
    /*: "{{ environment.json }}\n"

- images: [jpetazzo/color]
  ports: [80]
  env: {PORT: ""}
  routes:
    /*: "This is pod {{ pod.namespace }}/{{ pod.name }}, serving {{ request.path }} for {{ request.client }}.\n"

- images: [kubia]
  ports: [8080]
  routes:
    /*:
      body: "You've hit {{ pod.name }}\n"
      log: "Received request from {{ request.client }}"

- images: [polarsquad/kubers]
  ports: [8080]
  routes:
    /*: "You've hit pod {{ pod.name }}\n"

- images: [hello-from]
  ports: [80]
  routes:
    /*: "Hello from {{ pod.name }} ({{ pod.ip }})\n"

- images: [platformrelay/workshop-web]
  ports: [8080]
  env: {PORT: "", VERSION: "{{ image.tag }}"}
  routes:
    /: "workshop-web {{ VERSION }}\npod: {{ pod.name }}\n"

- images: [hello-kubernetes]
  ports: [8080]
  env: {MESSAGE: Hello world!, PORT: ""}
  routes:
    /*:
      title: "{{ MESSAGE }}"
      html: <p>This pod runs in the namespace {{ pod.namespace }}.</p>

- images: [webapp-color, simple-webapp, simple-webapp-color]
  ports: [8080]
  env: {APP_COLOR: blue}
  flags: {color: APP_COLOR}
  routes:
    /:
      title: "Hello from {{ pod.name }}!"
      html: <p>The color of this app is {{ APP_COLOR }}.</p>

- images: [rollouts-demo]
  ports: [8080]
  routes:
    /:
      title: Rollouts demo
      html: <p>The color of this version is {{ image.tag }}.</p>
    /color: "\"{{ image.tag }}\""

- images: [nginxdemos/hello, rancher/hello-world, tutum/hello-world, aci-helloworld, aks-helloworld, docker/getting-started, welcome-to-docker, dockersamples/static-site]
  ports: [80]
  routes: &hello
    /*:
      title: Hello, world!
      html: <p>Server name {{ pod.name }}, server address {{ pod.ip }}, path {{ request.path }}.</p>

- images: [nginxdemos/nginx-hello, nigelpoulton/k8sbook, nigelpoulton/getting-started-k8s, nigelpoulton/qsk-book]
  ports: [8080]
  routes: *hello

- images: [crccheck/hello-world]
  ports: [8000]
  routes: *hello

- images: [gb-frontend]
  ports: [80]
  routes:
    /: &guestbook
      title: Guestbook
      html: <p>The guestbook is running. It does not store messages here.</p>
    /index.html: *guestbook

- images: [guestbook, ks-guestbook-demo]
  ports: [3000, 80]
  routes:
    /: *guestbook

- images: [examplevotingapp_vote, example-voting-app-vote]
  ports: [80]
  env: {OPTION_A: Cats, OPTION_B: Dogs, REDIS_HOST: redis}
  routes:
    /:
      uses: "{{ REDIS_HOST }}:6379"
      title: "{{ OPTION_A }} or {{ OPTION_B }}?"
      html: "<p>Redis, which would queue the votes: {{ calls.uses }}. Votes are not counted here.</p>"

- images: [examplevotingapp_result, example-voting-app-result]
  ports: [80]
  env: {PORT: ""}
  routes:
    /:
      uses: db:5432
      title: Results of the vote
      html: "<p>The database, which would hold the votes: {{ calls.uses }}. Votes are not counted here.</p>"

- images: [library/wordpress]
  ports: [80]
  env: {WORDPRESS_DB_HOST: mysql, WORDPRESS_DB_USER: root, WORDPRESS_DB_PASSWORD: ""}
  login: [WORDPRESS_DB_USER, WORDPRESS_DB_PASSWORD]
  routes:
    /*:
      needs: "{{ WORDPRESS_DB_HOST }}:3306"
      title: WordPress
      html: <p>WordPress logged in to its database on {{ WORDPRESS_DB_HOST }} and is ready to be set up.</p>

- images: [mongo-express]
  ports: [8081]
  env:
    ME_CONFIG_MONGODB_SERVER: mongo
    ME_CONFIG_MONGODB_PORT: "27017"
    ME_CONFIG_MONGODB_ADMINUSERNAME: ""
    ME_CONFIG_MONGODB_ADMINPASSWORD: ""
    ME_CONFIG_MONGODB_URL: ""
  login: [ME_CONFIG_MONGODB_ADMINUSERNAME, ME_CONFIG_MONGODB_ADMINPASSWORD]
  routes:
    /:
      needs: "{{ ME_CONFIG_MONGODB_SERVER }}:{{ ME_CONFIG_MONGODB_PORT }}"
      title: Mongo Express
      html: <p>Mongo Express is connected to MongoDB on {{ ME_CONFIG_MONGODB_SERVER }}.</p>

- images: [k8s-demo-app]
  ports: [3000]
  env: {DB_URL: mongo, USER_NAME: "", USER_PWD: ""}
  login: [USER_NAME, USER_PWD]
  routes:
    /:
      uses: "{{ DB_URL }}:27017"
      title: User profile
      html: "<p>MongoDB, which would hold the profile: {{ calls.uses }}.</p>"
