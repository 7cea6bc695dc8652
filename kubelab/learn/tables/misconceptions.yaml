# The misconceptions that wrong options refer to, each with a one-sentence correction.

M01:
  claim: A central component gives the orders.
  correction: No component gives orders. Each one watches the API server and does its own job.
M02:
  claim: Pods move, and deleting a pod stops the app.
  correction: A pod never moves or comes back; its controller creates another one.
M03:
  claim: A missed event means a lost action.
  correction: Controllers compare desired and current state, so a missed event only causes a delay.
M04:
  claim: Every component talks to etcd.
  correction: Only the API server talks to etcd. Everything else talks to the API server.
M05:
  claim: Apps go down when the API server does.
  correction: Running apps keep running. Only changes have to wait.
M06:
  claim: Once a manifest is applied, it is running.
  correction: Applying only stores the desired state. Other components then act on it.
M07:
  claim: More etcd members are faster, two are safer than one, and four are safer than three.
  correction: >-
    A write needs a majority, so two members tolerate no failure, and four tolerate only one, like
    three.
M08:
  claim: Without a quorum, the data is lost and the pods stop.
  correction: The data is safe and the pods keep running, but etcd accepts no writes.
M09:
  claim: The leader is always the same machine.
  correction: Any member can be elected leader, and the next election may choose a different one.
M10:
  claim: Controllers call each other.
  correction: >-
    They communicate only through objects: one writes an object, and another sees it in its watch.
M11:
  claim: A Deployment creates pods directly.
  correction: >-
    The Deployment controller creates ReplicaSets, and the ReplicaSet controller creates the pods.
M12:
  claim: The scheduler looks at actual resource usage.
  correction: The scheduler adds up what pods request. It does not know what they use.
M13:
  claim: Limits decide where a pod goes.
  correction: Requests decide which nodes a pod fits on. Limits are enforced later, on the node.
M14:
  claim: Running pods are moved to nodes with more room.
  correction: A pod is scheduled once and stays on its node until it ends.
M15:
  claim: '"0/3 nodes are available" means that the cluster has too little capacity in total.'
  correction: A pod must fit on a single node. Free capacity on different nodes cannot be combined.
M16:
  claim: A toleration attracts a pod to the tainted node.
  correction: A toleration only allows the pod to run there. It does not attract the pod.
M17:
  claim: Preferred means required.
  correction: A preference only adds to a node's score, so another node can still win.
M18:
  claim: A pod runs as soon as it has a node, because the kubelet is called directly.
  correction: The kubelet sees the pod in its watch, and then has to prepare and start it.
M19:
  claim: A restarted container is a new pod with a new IP.
  correction: A container restarts inside its pod, which keeps its name, UID and IP address.
M20:
  claim: Liveness and readiness probes do the same thing.
  correction: >-
    A failed liveness probe restarts the container. A failed readiness probe only removes the pod
    from Services.
M21:
  claim: Running means healthy.
  correction: Running means that a process exists. Ready means that it can serve requests.
M22:
  claim: Changing a ConfigMap or Secret restarts pods or changes their environment.
  correction: >-
    A mounted file is updated after a while, but the environment does not change until a restart.
M23:
  claim: Kubernetes runs Docker.
  correction: The kubelet works with any runtime that implements CRI, such as containerd or CRI-O.
M24:
  claim: A Service is a process, and its IP address responds to ping.
  correction: A Service is a virtual IP address, with rules on every node that match only its ports.
M25:
  claim: Packets go through kube-proxy.
  correction: kube-proxy writes rules in advance, and the node's kernel handles the packets.
M26:
  claim: port, targetPort and nodePort are the same thing, and containerPort opens a port.
  correction: Clients connect to port, pods listen on targetPort, and containerPort opens nothing.
M27:
  claim: Requests are distributed in strict round-robin order.
  correction: >-
    By default, each new connection goes to a random endpoint, which gets all of its requests.
M28:
  claim: DNS is built in, and short names work from everywhere.
  correction: DNS is an ordinary app, and a short name is looked up in the pod's own namespace.
M29:
  claim: A headless Service has no name.
  correction: The name of a headless Service resolves to the IP addresses of its pods.
M30:
  claim: Environment variables are updated for Services that are created later.
  correction: >-
    A container's environment is fixed when it is created, but DNS names are resolved on each
    lookup.
M31:
  claim: When a node dies, its pods are replaced immediately.
  correction: >-
    A node becomes NotReady after 50 s without heartbeats, and its pods are replaced 300 s later.
M32:
  claim: NotReady means that the node's containers have stopped.
  correction: >-
    The kubelet has stopped sending heartbeats or reports a problem. The containers may still be
    running.
M33:
  claim: A StatefulSet's pod is replaced immediately.
  correction: The old pod may still be running, so the controller waits until it is fully deleted.
M34:
  claim: A rolling update guarantees that no request fails.
  correction: Without readiness probes and a graceful shutdown, requests fail during an update.
M35:
  claim: A namespace isolates network traffic.
  correction: >-
    A namespace separates names, quotas and permissions. Only a NetworkPolicy blocks traffic.
M36:
  claim: Deleting an owner always (or never) deletes its dependents.
  correction: >-
    The request decides what happens to them: --cascade=background, foreground or orphan.
