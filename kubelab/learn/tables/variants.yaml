# The review questions, by the ID of the question that each rewords. The options have the same keys
# as the original's. Learners' notebooks refer to them by letter, so never reorder them.

00.b:
  ask: >-
    Lightning strikes the machine that runs one of your three shop pods. It is Friday night, and no
    one intervenes. When does the cluster create a new pod?
  options:
    never: not until the machine is repaired
    once: within seconds, because the missing pod is noticed immediately
    late: about six minutes later
    notready: within the first minute, as soon as the machine is considered lost

00.c:
  ask: >-
    During a scheduler outage, one of the shop's pods fails permanently and is deleted. What does
    kubectl get pods show?
  options:
    waits: a new pod that is Pending and has no node
    none: one pod fewer, because no pod is created without a scheduler
    both: a new running pod, because a kubelet picked it up
    stops: no running pods, because they all need the scheduler

01.b:
  ask: >-
    One of the shop's pods is deleted by mistake, and a replacement appears a moment later. Which
    component noticed that a pod was missing?
  options:
    replicaset: the ReplicaSet controller, which found one pod too few
    kubelet: the kubelet that ran the old pod
    deployment: the Deployment controller, which creates the pods of each app
    scheduler: the scheduler, which plans where pods run

02.c:
  ask: >-
    An administrator accidentally kills the kubelet process on a worker node. What is true two
    minutes later?
  options:
    unseen: the node's pods still run, and the node is Ready as before
    moved: the node's pods have moved to other nodes
    alive: the node's pods still run, but the node is NotReady
    stopped: the node's pods have died along with its kubelet

02.d:
  ask: >-
    Three buildings each house one control plane machine. One building burns down. A minute later,
    you deploy a new version of the shop. What happens?
  options:
    reads: you can read from the cluster but cannot change anything
    writes: it is deployed as usual
    apps: nothing, and the shop is down too
    nothing: nothing, until an administrator picks a new primary machine

03.a:
  ask: >-
    Two scripts read the same Deployment. Each makes its own change and sends back the whole object.
    What does the slower script get?
  options:
    neither: an error, just like the faster one, because another client has the object open
    first: 409 Conflict, so it must read the object again
    both: 200, and the object has both changes
    last: 200, and the faster script's change is lost

03.d:
  ask: >-
    A load balancer sends your kubectl requests to one of three API servers. You create a
    Deployment, and then that server fails. What does kubectl get deployments show?
  options:
    write: no Deployment, because it was on the failed server
    nothing: the Deployment, as if nothing had happened
    late: the Deployment, but only after a few minutes
    all: an error, until that server is repaired

04.a:
  ask: >-
    A ConfigMap was changed three times today. You know the revision of the first change. Can etcd
    still show the object as it was then?
  options:
    error: no, etcd keeps only one value for each key
    then: yes, until that revision is compacted
    last: no, it shows the latest value for every revision
    nothing: only if the object has not been deleted since

04.b:
  ask: >-
    A controller loses its connection to the API server for ten seconds, during which four objects
    change. It resumes its watch from the last revision that it saw. What does it receive?
  options:
    all: all four changes, in order
    some: the current state, every few seconds
    none: nothing, because the changes happened before the watch started
    last: only the latest change

06.a:
  ask: >-
    You create an app with thirty replicas, but a typo causes its pods to be rejected. Why do you
    see one rejected request instead of thirty?
  options:
    waves: the ReplicaSet controller starts with one pod and doubles the batch only after a success
    deployment: the Deployment controller creates all of them in one request
    all: the ReplicaSet controller gives up after its first batch of thirty
    called: the Deployment controller requests one pod at a time and stops at an error

06.b:
  ask: >-
    To debug a misbehaving pod, you change its label so that its ReplicaSet, which has three
    replicas, no longer selects it. How many pods are running afterward?
  options:
    more: "four: your pod, plus three that the ReplicaSet manages"
    kept: three, because a pod's owner never changes
    deleted: three, because your pod has no owner and is deleted

08.a:
  ask: >-
    A new app with six pods is deployed to three empty nodes of the same size. Its author has never
    heard of affinity. How are the pods placed?
  options:
    any: randomly at first, and then the cluster rebalances them
    even: two on each node
    one: all on the first node, as long as it has room

08.b:
  ask: >-
    A pod prefers to run on a node with a graphics card, but that node is full. What does the
    scheduler do?
  options:
    other: it chooses another node
    pending: it waits until the node has room
    ssd: it deletes a pod on that node, because the weight is 100

09.a:
  ask: >-
    A database pod is recreated after an update. Its volume is in a zone where all nodes are full,
    but other zones have room. What happens to the pod?
  options:
    waits: it stays Pending until there is room in that zone
    moves: it starts elsewhere, and its volume follows
    room: a stateless pod is moved to make room for it

09.b:
  ask: >-
    You are choosing a StorageClass for a cluster with two zones. What is the advantage of
    WaitForFirstConsumer?
  options:
    early: the disk is chosen immediately, so pods do not have to wait
    follow: the disk can later move to wherever its pod is
    pod: the disk is chosen in a zone that has room for its first pod

11.b:
  ask: >-
    A pod has been failing its readiness probe for ten minutes, and it has no other probes. What has
    happened to it?
  options:
    serves: nothing; it is running, so it gets requests
    restart: it has been restarted several times
    out: it is still running but gets no requests from its Service

12.a:
  ask: >-
    Your company replaces Docker with containerd on all nodes. What changes in how the kubelet
    starts a container?
  options:
    none: everything, because the new runtime watches the API server itself
    cri: nothing, because it makes the same calls
    docker: a lot, because it has to stop using docker run

12.b:
  ask: >-
    A pod has an app and a helper that collects logs. The helper runs out of memory and is killed.
    What do the app's clients notice?
  options:
    all: a short outage, because both are restarted with a new IP address
    pod: a longer outage, because the pod is replaced
    one: nothing, because only the helper is restarted

13.a:
  ask: >-
    A ready pod loses the label that its Service selects. Which component makes it stop receiving
    requests?
  options:
    proxy: kube-proxy, which checks the labels for each packet
    endpointslice: the EndpointSlice controller, which evaluates selectors
    service: the Service, which polls its pods
    replicaset: the ReplicaSet controller, which notifies the Service

14.a:
  ask: >-
    You use ip addr to look for the ClusterIP 10.96.0.10 on every machine and in every pod.
    kube-proxy runs in iptables mode. Where do you find it?
  options:
    rules: nowhere, because it exists only in the nodes' rules
    pod: in one of the CoreDNS pods
    master: on the control plane
    proxy: on every node, where kube-proxy holds it

14.b:
  ask: >-
    A colleague says that the shop's Service is down because it does not respond to ping. kube-proxy
    runs in iptables mode. What do you tell them?
  options:
    nobody: a Service never responds to ping in this mode
    pod: none of its pods is running
    proxy: kube-proxy has stopped on this node

15.b:
  ask: >-
    A program looks up the IPv4 address of one external name a thousand times. With the default
    configuration, how many queries does CoreDNS receive?
  options:
    one: a thousand
    two: two thousand, because the cluster is tried first
    zero: none, because the queries go to the internet
    four: four thousand, because three search domains are tried first

16.a:
  ask: >-
    A node has room for one more pod of an app that has four replicas. Is that enough for a rolling
    update with the default settings?
  options:
    eight: no, because four new pods start before the old ones are deleted
    five: yes, because there is at most one extra pod
    four: yes, because pods are updated in place and no extra pod is needed

16.b:
  ask: >-
    On Monday, you find that Friday's release of an app with four replicas refers to an image that
    does not exist. What did customers get all weekend?
  options:
    three: the old version, served by three pods
    four: the old version, served by four pods after an automatic rollback
    none: nothing

18.a:
  ask: >-
    A script applies an app and its Service, and sends a request on the very next line. The request
    fails every time. What is the error?
  options:
    name: the Service's name does not resolve
    waits: there is no error; the request hangs until the first pod exists
    refused: connection refused
    page: there is no error; everything was created, so the problem must be elsewhere

18.b:
  ask: >-
    An app takes three seconds to respond on a fresh cluster, but only half a second when it is
    deployed again. Which step is skipped the second time?
  options:
    schedule: comparing the nodes
    image: pulling the image
    store: the control plane's checks
    call: the call to the node

19.a:
  ask: >-
    The red and blue teams each have a namespace, and nothing else has been configured. Can one of
    red's pods reach blue's web server?
  options:
    refused: no, the connection is refused
    serves: yes, using a name such as web.blue
    lost: no, its packets cannot leave the namespace
    name: no, names in other namespaces do not resolve

19.b:
  ask: >-
    After you add a NetworkPolicy that denies all egress, an app reports an unknown host. The host
    is a Service in the app's own namespace. What is wrong?
  options:
    refused: the Service has lost its endpoints
    lost: the name resolves, and only the connection fails
    name: the app's DNS queries are also denied
    serves: nothing; the policy cannot be the cause

20.a:
  ask: >-
    A CustomResourceDefinition for databases is installed, but its operator is not. You apply a
    Database. What exists afterward?
  options:
    stored: the Database object, and nothing else
    pods: the object and its pods
    refused: nothing, because the API server rejects it

20.b:
  ask: >-
    A level-triggered operator has created one of three pods when its node dies. It restarts on
    another node with no memory of its work. What does it do?
  options:
    anew: it creates three pods
    rest: it creates two pods
    left: nothing, because the event has passed
