kind: Lesson
format: 1
id: "02"
title: "Cluster architecture: what each component does"
language: en
minutes: 25
statements: [S01, S02, S29]
misconceptions: [M05, M08]

questions:
  b:
    retired: true
    ask: The only API server is stopped for a minute. What still works?
    options:
      nothing:
        say: nothing, because the apps are down too
        because: The containers and the forwarding rules are on the nodes, and they stay in place.
        misconception: M05
      reads:
        say: web responds, and kubectl can still read from etcd
        because: kubectl talks only to the API server, and never to etcd.
        misconception: M04
      traffic:
        say: web responds to its clients, but kubectl gets no response
      late:
        say: web responds for about a minute and then stops
        because: Nodes keep their last known configuration, which does not expire.
        misconception: M32
    reason: >-
      The API server is needed to read or change the cluster's state, but it is not on the path of
      an app's traffic.
    todo: stop apiserver-1 and run the cluster for a minute
    ask_cause: Which event made kubectl fail?
    answer: questions.answer_apiserver_outage
    evidence: questions.explain_apiserver_outage
    stage: questions.stage_apiserver_outage
    cause: questions.find_apiserver_outage_cause

  c:
    retired: true
    ask: The kubelet of a node with a web pod is stopped. What is true two minutes later?
    options:
      stopped:
        say: the node's containers have stopped too
        because: >-
          The kubelet asks the runtime to start containers, but they do not run inside the kubelet.
        misconception: M32
      alive:
        say: the node's containers are still running, and the node is NotReady
      moved:
        say: the node's pods have moved to another node
        because: >-
          Pods never move, and by default they are not replaced until the node has been NotReady for
          five minutes.
        misconception: M31
      unseen:
        say: nothing has changed, and the node is still Ready
        because: >-
          The kubelet sends the node's heartbeats, and the node controller notices when they stop.
        misconception: M21
    reason: >-
      Containers are ordinary processes that keep running without the kubelet. However, the control
      plane judges a node only by its kubelet's reports.
    todo: stop the kubelet of a node with a web pod and run the cluster for two minutes
    ask_cause: Which event ended the heartbeats?
    answer: questions.answer_kubelet_outage
    evidence: questions.explain_kubelet_outage
    stage: questions.stage_kubelet_outage
    cause: questions.find_kubelet_cause

  e:
    retired: true
    ask: >-
      You stop kube-proxy on every node, and then create a second Service, new, for the pods of web.
      Which Services can the client reach?
    options:
      old:
        say: only web
      neither:
        say: neither, because all Service traffic passes through kube-proxy
        because: The kernel forwards the packets, and it keeps its rules.
      both:
        say: both, because the API server gives each Service its ClusterIP
        because: A ClusterIP leads nowhere until the client's node has rules for it.
    reason: kube-proxy only writes rules. Without it, the old ones stay and no new ones appear.
    answer: proxy_outage.answer_proxy_outage
    evidence: proxy_outage.explain_proxy_outage
    stage: proxy_outage.stage_proxy_outage

  d:
    ask: >-
      A cluster has three control-plane machines, each with etcd and an API server. The first one
      loses power. What works 15 seconds later?
    options:
      nothing:
        say: nothing, because the first machine was directing the others
        because: >-
          No machine is permanently in charge; if etcd loses its leader, the other members elect a
          new one.
        misconception: M09
      reads:
        say: only reads until the machine is back, because its data is missing
        because: >-
          Each etcd member holds a full copy of the data, and a write needs only a majority of them.
        misconception: M08
      writes:
        say: reads and writes, because two of three machines are enough
      apps:
        say: not even the apps, until another machine is put in charge
        because: >-
          The apps run on the nodes, and do not depend on any control plane machine to keep running.
        misconception: M05
    reason: >-
      Any API server can handle any request, and etcd works as long as a majority of its members can
      reach each other.
    todo: stop one of three etcd members and its API server, then run the cluster briefly
    ask_cause: Which event allowed the next write to be stored?
    answer: questions.answer_machine_failure
    evidence: questions.explain_machine_failure
    stage: questions.stage_machine_failure
    cause: questions.find_majority_cause

  a:
    retired: true
    ask: The scheduler is stopped, and then web is scaled from 3 to 4. What happens?
    options:
      both:
        say: the fourth pod runs, because one of the kubelets picks it up
        misconception: M18
      waits:
        say: the first three still respond, and the fourth exists but waits without a node
      stops:
        say: web stops responding, because nothing is directing its traffic
        misconception: M01
      none:
        say: no fourth pod is created, because that is the scheduler's job
        misconception: M01
    todo: stop the scheduler, scale web, and run the cluster for 30 seconds
    answer: questions.answer_scheduler_outage
    evidence: questions.explain_scheduler_outage
    stage: questions.stage_scheduler_outage
    cause: questions.find_scheduler_outage_cause

exercises:
  1:
    text: >-
      write culprit(c), which returns the name of the stopped component in the form that
      c.faults.stop accepts
    takes: function
    parameters: [c]
    check: exercises.check_culprit
    hints:
    - >-
      try reading, scaling, starting a pod and connecting, in that order; each needs different
      components
    - >-
      a refused connection (503) points to apiserver-1, and an error from the API server to etcd-1.
      A Deployment without pods points to controller-manager, a pod without a node to scheduler, and
      a NotReady node to kubelet/NODE
    - if only one node's client can reach a new Service, the other node's kube-proxy/NODE is stopped
    form: open
    methods: [V3]

  2:
    text: build a cluster in which writes still work when any one control plane component stops
    takes: cluster
    check: exercises.check_redundancy
    hints:
    - which two components does every write need? How many of each are there?
    - etcd needs a majority, so 2 of 3 members are enough. API servers do not need a majority
    - Cluster(…, etcd=3, apiservers=2)
    form: half
    methods: [V2]
