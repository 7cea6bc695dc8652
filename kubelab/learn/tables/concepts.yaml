# The concept inventory, by the ID of the question that each entry rewords. Answers are stored as
# letters, so never reorder the questions or their options.

01.a:
  before: >-
    Two pods are running: tool, which you created yourself, and one that belongs to the Deployment
    cart. You delete both. Which pods exist a minute later?
  after: >-
    You run kubectl delete pod on a pod that you created yourself and on a pod that belongs to a
    Deployment. Which pods does kubectl get pods list a minute later?
  options:
    both: both, with their old names
    neither: no pods at all
    same: the Deployment's pod, with its old name
    new: a pod with a new name that replaces the Deployment's pod

01.c:
  before: >-
    While the controller manager is stopped, you scale a Deployment from 3 to 5. How many pods are
    created when the controller manager starts again?
  after: >-
    A Deployment is scaled from 3 to 5 while no controllers are running. How many new pods do the
    controllers create when they start?
  options:
    none: none, because they missed the event
    two: two
    five: five
    other: it depends on which events they received earlier

02.b:
  before: >-
    A small cluster runs an online shop, and its only API server crashes. What happens to the shop,
    and to kubectl?
  after: The only API server is down for a minute during an upgrade. What works during that minute?
  options:
    nothing: neither the apps nor kubectl work
    reads: apps work, and kubectl can read but not write
    traffic: apps work, but kubectl gets no response
    late: apps work until the nodes become NotReady

03.c:
  before: kubectl create prints "deployment.apps/mail created". What is true at that moment?
  after: >-
    The API server responds with 201 to a new Deployment with three replicas. What is true of its
    pods at that moment?
  options:
    running: three pods are running
    made: three pods exist but are not running yet
    none: no pods exist; only the Deployment has been stored
    one: one pod exists, and the others follow one at a time

05.d:
  before: >-
    A team adds a fourth member to its three-member etcd cluster. How many members can now fail
    without stopping writes?
  after: How many of four etcd members can fail without stopping writes?
  options:
    one: one
    two: two
    three: three
    none: none

05.b:
  before: Only one of three etcd members is still running. What can it do?
  after: Two of three etcd members are stopped. What can the remaining member still do?
  options:
    all: everything that three can do, but more slowly
    reads: serve reads as usual, but no writes
    old: serve only reads that may be stale; writes and up-to-date reads fail
    nothing: nothing, because the stored data is lost

07.a:
  before: >-
    Each of three nodes has 2 CPUs that no pod has requested. A new pod requests 3 CPUs. What
    happens?
  after: >-
    kubectl top shows that the nodes are nearly idle, and each has 2 unrequested CPUs. What happens
    to a pod that requests 3 CPUs?
  options:
    placed: it runs, because 6 CPUs are free in total
    pending: it stays Pending, because it does not fit on any node
    moved: another pod is moved to make room
    idle: it runs, because the nodes are idle

07.c:
  before: >-
    A node has the taint dedicated=db:NoSchedule, and a pod tolerates it. Where can the pod run?
  after: >-
    You want a pod to run on a tainted node, so you give it a toleration and nothing else. Where can
    it run?
  options:
    only: only on the tainted node
    first: on the tainted node if it has room, and otherwise elsewhere
    any: on any node with room

10.a:
  before: A pod was assigned to node-7. What makes node-7 start it?
  after: The scheduler has chosen a node for a pod. How does the node find out?
  options:
    called: the scheduler sends the pod to the node's kubelet
    watch: the node's kubelet sees the pod because it watches the API server
    etcd: the node's kubelet reads the pod from etcd
    runs: nothing is needed, because the pod is already running

10.d:
  before: >-
    A running container uses a Secret both as a file and as an environment variable. You change the
    Secret. Which of the two has the new value a few minutes later?
  after: >-
    You change a password that a pod receives both as a file and as an environment variable. Which
    of the two has changed in the running container a few minutes later?
  options:
    restart: both, because the container was restarted
    file: the file, but not the variable
    both: both, without a restart
    neither: neither

11.a:
  before: A server starts responding to its liveness probe with errors. What does the cluster do?
  after: A pod's liveness probe keeps failing. What happens?
  options:
    anew: the pod is deleted and replaced
    same: the container is restarted in the same pod, with the same IP address
    out: the pod only stops receiving requests
    nothing: nothing, as long as the container is running

13.b:
  before: A Service's selector matches no pods. What happens when a client connects to the Service?
  after: A Service has no endpoints. What happens to a request to it?
  options:
    unknown: the Service's name does not resolve
    "503": the client gets status 503
    timeout: there is no response, and the client times out
    refused: the connection is refused immediately

15.a:
  before: >-
    The Service db is in the namespace data. A pod in the namespace shop looks up the name db. What
    is the response?
  after: >-
    A pod in the namespace a looks up the short name of a Service in the namespace b. What is the
    response?
  options:
    found: the Service's ClusterIP
    none: there is no such name
    pods: the IP addresses of the Service's pods

17.b:
  before: >-
    A machine is destroyed in a fire. When does the cluster replace the pods that were running on
    it?
  after: A node loses power permanently. When are its pods replaced?
  options:
    once: immediately
    notready: as soon as the node is NotReady, in under a minute
    late: several minutes after the node becomes NotReady
    never: not until the node is back

17.c:
  before: >-
    An app has three pods, each on a different node. A network partition cuts one node off from the
    API server for ten minutes. How many of the app's pods are then running?
  after: >-
    An app has three replicas. One is on a node that keeps running but is unreachable for ten
    minutes. How many replicas are then running?
  options:
    new: "three: the pod on that node was stopped and replaced"
    both: "four: the pod on that node is still running, and a replacement was created"
    old: "three: the pod on that node is still running, and no replacement was created"
    none: "two: the pod on that node was stopped, and no replacement was created"
