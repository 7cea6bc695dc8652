kind: Lesson
format: 1
id: "18"
title: "End to end: from kubectl apply to the first response"
language: en
minutes: 35
statements: [S06, S34]
misconceptions: [M01, M18]

questions:
  a:
    retired: true
    ask: >-
      You apply the Deployment web and its Service, and kubectl reports that both were created. A
      client immediately requests http://web/. What does it get?
    options:
      page:
        say: 200, because the app was created and so is running
        because: >-
          Created means that the API server has stored the object, not that a container is running.
        misconception: M06
      refused:
        say: connection refused
      waits:
        say: nothing yet, because the request waits for the first pod
        because: >-
          A Service has no queue; without endpoints, the client's node rejects the connection.
        misconception: M24
      name:
        say: an error, because there is no such name
        because: >-
          The Service gets its ClusterIP when it is stored, and CoreDNS learns of it within
          milliseconds.
        misconception: M28
    reason: >-
      A successful apply means only that the objects are stored. The Service exists at once, but it
      has no endpoints until a pod is ready.
    todo: apply web.yaml, and then run c.curl("default/client", "http://web/")
    ask_cause: Which event shows where the request ended?
    answer: questions.answer_early_request
    evidence: questions.explain_early_request
    stage: questions.stage_early_request
    cause: questions.find_early_request_cause

  b:
    ask: >-
      No node has the image for web yet. What takes the most time between apply and the first
      response?
    options:
      store:
        say: the control plane, which directs every step
        because: >-
          Each control plane step is a small API request, and no component directs the others.
        misconception: M01
      schedule:
        say: the scheduler, which compares all nodes
        because: The scheduler compares the nodes in memory, which takes milliseconds.
      call:
        say: the scheduler's call to the node that has to start the pod
        because: The scheduler never calls a node; the kubelet learns of the pod through its watch.
        misconception: M18
      image:
        say: pulling the image
    reason: >-
      The control plane's decisions usually take milliseconds, whereas downloading an image takes
      seconds or longer.
    todo: run the cluster until web responds
    ask_cause: Which event started the slowest step?
    answer: questions.answer_slowest_step
    evidence: questions.explain_slowest_step
    stage: questions.stage
    cause: questions.find_slowest_step_cause

  c:
    retired: true
    ask: >-
      The controllers, the scheduler, the kubelets, kube-proxy and CoreDNS have all done their part.
      How many messages did they send to each other to coordinate the work?
    options:
      each:
        say: one for each step
        because: >-
          No component knows which one comes next, because each only writes its result to the API
          server.
        misconception: M10
      one:
        say: one, when the scheduler calls the kubelet
        because: >-
          The scheduler only records the node in the pod, and the kubelet sees that through its
          watch.
        misconception: M18
      none:
        say: none
    reason: >-
      These components coordinate only through objects in the API server, which they watch and
      write.
    todo: run the cluster until web responds
    ask_cause: Which event told the kubelet about the pod?
    answer: questions.answer_direct_messages
    evidence: questions.explain_direct_messages
    stage: questions.stage
    cause: questions.find_kubelet_watch_event

  d:
    ask: >-
      You deploy the same app on a cluster of 1,000 nodes instead of three. How long does the first
      response take?
    options:
      all:
        say: about 300 times as long, because every node must be informed
        because: >-
          Only one kubelet acts on each pod, and the kube-proxy instances update their nodes in
          parallel.
        misconception: M01
      some:
        say: several times as long
        because: The scheduler has more nodes to compare, but that is a tiny part of the total time.
      same:
        say: about as long
    reason: >-
      Starting a pod involves the same steps on a cluster of any size, and the slowest of them
      happen on a single node.
    todo: apply web to a cluster of at least 50 nodes, and run it until web responds
    ask_cause: Which step considers more than one node?
    answer: questions.answer_large_cluster
    evidence: questions.explain_large_cluster
    stage: questions.stage_large_cluster
    cause: questions.find_scheduling_step

  e:
    retired: true
    ask: The scheduler is down when you apply the Deployment. What exists 30 seconds later?
    options:
      rejected:
        say: nothing, because the API server rejects the request
        because: The API server stores an object without asking the components that will act on it.
      deployment:
        say: only the Deployment
        because: Controllers create the ReplicaSet and the pods, and they do not need the scheduler.
      unbound:
        say: a ReplicaSet, and pods that have no node
      running:
        say: running pods, because the kubelets pick them up
        because: A kubelet watches only the pods that are already assigned to its node.
    reason: >-
      Each component acts on what the previous one has stored, so the path ends exactly where the
      missing component would act.
    todo: stop the scheduler, apply web and let 30 seconds pass
    answer: questions.answer_no_scheduler
    evidence: questions.explain_no_scheduler
    stage: questions.stage_no_scheduler

exercises:
  1:
    text: >-
      write story(c, pod), which lists the actors that brought a pod to its current state, each
      once, in the order in which they first acted
    takes: function
    parameters: [c, pod]
    check: exercises.check_story
    hints:
    - each event has an actor; keep it if you have not seen it before
    - list(dict.fromkeys(…)) removes duplicates and preserves the order
    form: half
    methods: [V3]

  2:
    text: a pair (c, number) with your cluster and the last event on the path to web
    takes: value
    check: exercises.check_last_step
    hints:
    - start by checking what exists, with kubectl get deployments,replicasets,pods,endpointslices
    - >-
      find the last object that looks right and pass it to c.why, as in c.why("pod/NAME"). If they
      all look right, examine the request with c.why(c.trace[-1])
    - submit the number of the last event in that list
    form: open
    methods: [V5]

  3:
    text: >-
      change the manifest of web so that the first response arrives in half the time and no later
      request fails
    takes: manifest
    check: exercises.check_faster_start
    hints:
    - which two steps are furthest apart? sort_cards(order, c) shows the times
    - the pod is up long before its first readiness probe
    - "remove initialDelaySeconds from the readinessProbe, and set periodSeconds: 1"
    form: transfer
    methods: [V2]
