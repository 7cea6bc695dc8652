kind: Lesson
format: 1
id: "13"
title: "Services and EndpointSlices: how traffic finds pods"
language: en
minutes: 30
statements: [S13, S14]
misconceptions: [M26]

questions:
  b:
    retired: true
    ask: >-
      You make a typo in the selector of the Service web, so that it reads app: wbe. What does a
      client get when it requests http://web/?
    options:
      unknown:
        say: an error, because the name web does not resolve
        because: >-
          The name resolves to the ClusterIP as long as the Service exists, whether or not it has
          endpoints.
        misconception: M28
      "503":
        say: status 503 from the Service, because it has no pods
        because: >-
          A Service forwards packets and does not speak HTTP, so it cannot send a status code.
        misconception: M24
      timeout:
        say: no response, until it times out
        because: >-
          A timeout means that packets were dropped, but the client's node actively rejects these.
        misconception: M25
      refused:
        say: an immediate connection refused error
    reason: >-
      When a Service has no endpoints, kube-proxy installs a rule that rejects connections to its
      ClusterIP.
    todo: change the selector of the Service web and let the cluster settle
    ask_cause: Which event left the Service without endpoints?
    answer: questions.answer_typo
    evidence: questions.explain_typo
    stage: questions.stage_typo
    cause: questions.find_emptying_sync

  c:
    retired: true
    ask: >-
      Both pods of the Deployment sick start responding to their readiness probe with 500. What
      changes?
    options:
      restart:
        say: their containers are restarted
        because: >-
          A failed readiness probe never restarts a container; a different check, the liveness
          probe, does that.
        misconception: M20
      gone:
        say: they are deleted and replaced
        because: The ReplicaSet still counts a pod that is not ready, so it does not replace it.
        misconception: M21
      marked:
        say: "their endpoints stay in the slice, with ready: false"
      nothing:
        say: nothing, because they are Running
        because: >-
          Running only means that a container has started; a Service goes by the pod's Ready
          condition.
        misconception: M21
    reason: >-
      A pod that fails its readiness probe keeps running, but its endpoint is marked as not ready
      and receives no new connections.
    todo: apply sick.yaml and run the cluster for 90 seconds
    ask_cause: Which event changed the slice?
    answer: questions.answer_unready_pods
    evidence: questions.explain_unready_pods
    stage: questions.stage_unready_pods
    cause: questions.find_unready_cause

  d:
    ask: >-
      You remove the line containerPort: 8080 from the pod template. What does a client of the
      Service get now?
    options:
      refused:
        say: connection refused, because the port is now closed
        because: A port is open because a process listens on it, whatever the manifest says.
        misconception: M26
      same:
        say: 200, as before
      timeout:
        say: no response, because the Service no longer knows the port
        because: The Service has the port number in its own targetPort field.
        misconception: M26
    reason: >-
      A containerPort documents a port and can give it a name, but it neither opens nor closes it.
    todo: remove the ports from the pod template of web and let the cluster settle
    ask_cause: Which event started the process that listens there?
    answer: questions.answer_undeclared_port
    evidence: questions.explain_undeclared_port
    stage: questions.stage_undeclared_port
    cause: questions.list_container_starts

  a:
    retired: true
    ask: >-
      You change the app label on one of three web pods. Which component removes that pod from the
      Service's endpoints?
    options:
      service:
        say: the Service, which is a process that checks its pods
        because: A Service is only an object in the API, so it cannot check anything.
        misconception: M24
      proxy:
        say: kube-proxy, when the next packet passes through it
        because: >-
          kube-proxy reads EndpointSlices but never writes them, and packets do not pass through it.
        misconception: M25
      replicaset:
        say: the ReplicaSet controller, which informs the Service
        because: >-
          The ReplicaSet controller only counts its own pods and knows nothing about Services.
        misconception: M10
      endpointslice:
        say: the EndpointSlice controller, which compares labels
    reason: >-
      The EndpointSlice controller keeps each Service's endpoints in line with the pods that match
      its selector.
    todo: change the label of a web pod and let the cluster settle
    ask_cause: Which event removed the pod from the endpoints?
    answer: questions.answer_endpoint_removal
    evidence: questions.explain_endpoint_removal
    stage: questions.stage_endpoint_removal
    cause: questions.find_removal_cause

exercises:
  1:
    text: fix the Service web so that it reaches all pods of both versions
    takes: cluster
    check: exercises.check_target_port
    hints:
    - kubectl get endpointslices shows the addresses and the port that the Service uses
    - the old version listens on 8080 and the new one on 9090, and both name that port http
    - "with targetPort: http, the port is looked up by name in each pod"
    form: half
    methods: [V1, V4]

  2:
    text: send a quarter of the connections to version v2 without changing the Service
    takes: cluster
    check: exercises.check_canary
    hints:
    - a Service chooses among its ready endpoints at random, with equal probability
    - "its selector is just app: shop, and the pods of any Deployment can have that label"
    - >-
      you need three v1 pods and one v2 pod, so add a second Deployment with one replica and the
      labels app: shop and version: v2
    form: open
    methods: [V2]

  3:
    text: >-
      write endpoints(service, pods), which returns a dict that maps each IP address to its
      readiness, as in the Service's EndpointSlices
    takes: function
    parameters: [service, pods]
    check: exercises.check_endpoints
    hints:
    - >-
      a pod is an endpoint if it is in the same namespace, matches the whole selector, has an IP
      address, and is neither Succeeded nor Failed
    - an endpoint is ready if its pod is Ready and not terminating (metadata.deletionTimestamp)
    - with spec.publishNotReadyAddresses, every endpoint is ready
    form: transfer
    methods: [V3]
