# Claims paraphrased from a 2017 description of the architecture, which older copies of the
# notebooks ask for by ID. Each names the notebook that demonstrates it and how to observe it.

S01:
  then: A cluster consists of components that make decisions and nodes that do the work.
  notebook: "02"
  watch: stop each component in turn and see what still works
  now: still true; the components that make decisions are called the control plane
S02:
  then: >-
    Those components usually share one machine, but they can be spread over several for
    availability.
  notebook: "02"
  watch: start with one control-plane machine, then use three and power one off
  now: still true; etcd runs on the same machines or on dedicated ones
S03:
  then: The API server is a REST service.
  notebook: "03"
  watch: break one apply down into its requests, and repeat them by hand
  now: still true; it can now also merge changes from several writers
S04:
  then: The API server is stateless, because everything is stored in etcd.
  notebook: "03"
  watch: restart it, and the same GET returns the same resourceVersion
  now: still true; its watch cache can always be rebuilt from etcd
S05:
  then: Several API servers can therefore run side by side.
  notebook: "03"
  watch: run three, write through one, stop it, and read through another
  now: still true
S06:
  then: The API server is the front end of the control plane for all other components.
  notebook: "01"
  watch: "count the messages: every component talks to the API server, and only it talks to etcd"
  now: still true
S07:
  then: etcd reliably stores the entire cluster state.
  notebook: "04"
  watch: find the etcd key of every object that kubectl get lists
  now: still true
S08:
  then: One etcd member is enough for a small, noncritical cluster.
  notebook: "05"
  watch: stop the only member, and nothing can be written
  now: still true
S09:
  then: Three or five members provide redundancy.
  notebook: "05"
  watch: count the failures that 1 to 7 members tolerate
  now: still true; a new member can first join as a nonvoting learner
S10:
  then: The controller manager runs many controllers in one program.
  notebook: "06"
  watch: stop it, and all its controllers stop together
  now: still true; the cloud-specific ones run in the cloud-controller-manager
S11:
  then: The replication controller maintains the number of replicas.
  notebook: "06"
  watch: with 3 pods desired and 2 present, one pod is created
  now: ReplicaSets now do this, and Deployments usually manage them
S12:
  then: One controller manages pods.
  notebook: "17"
  watch: pods are evicted from an unreachable node and replaced
  now: several controllers share this work
S13:
  then: One controller manages Services.
  notebook: "13"
  watch: the API server assigns the ClusterIP, and the cloud's controller assigns the external IP
  now: that was vague; the cloud-controller-manager sets up load balancers
S14:
  then: The endpoints controller connects Services to pods.
  notebook: "13"
  watch: change a label, and an endpoint is added or removed
  now: it writes EndpointSlices; Endpoints have been deprecated since 1.33
S15:
  then: All controllers watch the state through the API and move it toward the desired state.
  notebook: "01"
  watch: each controller's lane shows the desired state, the current state and its action
  now: still true
S16:
  then: The scheduler assigns pods to nodes, which is hard because many factors interact.
  notebook: "08"
  watch: change one weight, and another node wins
  now: still true; it is a framework of about twenty plugins
S17:
  then: The scheduler considers the resources that a pod requests.
  notebook: "07"
  watch: requests are compared with each node's free capacity; usage does not count
  now: still true; a running pod's requests can be changed
S18:
  then: The scheduler considers the needs of a pod's service.
  notebook: "08"
  watch: the pods of one Service are spread over the nodes by default
  now: that was vague; no other scheduling rule considers Services
S19:
  then: The scheduler considers hardware, software and policy constraints.
  notebook: "07"
  watch: taints and node selectors act as filters
  now: still true; devices can be claimed through dynamic resource allocation
S20:
  then: The scheduler considers affinity and anti-affinity.
  notebook: "08"
  watch: pods attract and repel each other through required and preferred rules
  now: still true; you can also spread pods with topology spread constraints
S21:
  then: The scheduler considers data locality.
  notebook: "09"
  watch: a pod runs only in its volume's zone, and a cached image raises a node's score
  now: still true; with WaitForFirstConsumer the pod's node is chosen first
S22:
  then: The scheduler considers deadlines.
  notebook: "09"
  watch: the scheduler ignores them; the Job controller and the kubelet enforce them
  now: "not true: no scheduler plugin considers deadlines"
S23:
  then: The scheduler weighs all of these factors for each new pod.
  notebook: "08"
  watch: add up the total scores of three nodes step by step
  now: still true
S24:
  then: DNS is a standard part of a cluster.
  notebook: "15"
  watch: CoreDNS runs in two pods, like any other app
  now: still true; CoreDNS has been the default since 1.13
S25:
  then: The DNS server is scheduled like any other pod.
  notebook: "15"
  watch: see how the scheduler chose nodes for CoreDNS
  now: still true
S26:
  then: Every Service has a name, except headless ones.
  notebook: "15"
  watch: look up a headless Service, and the response lists its pods' IP addresses
  now: "not true: headless Services have names"
S27:
  then: Pods can have names, too.
  notebook: "15"
  watch: look up names based on hostname and subdomain, on a StatefulSet and on the IP address
  now: still true; the name of a plain pod does not resolve
S28:
  then: DNS makes service discovery automatic.
  notebook: "15"
  watch: scale the app, and the response changes without any configuration
  now: still true
S29:
  then: Every node runs components that accept work, carry it out and report back.
  notebook: "02"
  watch: "stop a kubelet: its containers keep running, but its status reports stop"
  now: still true
S30:
  then: A proxy on each node handles Service networking.
  notebook: "14"
  watch: read the rules that it writes on one node
  now: still true; iptables is the default on Linux, and nftables is the newer mode
S31:
  then: The proxy mirrors the Services on each node.
  notebook: "14"
  watch: create one Service, and the same rules appear on every node
  now: still true
S32:
  then: The proxy forwards TCP and UDP.
  notebook: "14"
  watch: port 53 uses both protocols, so it has two chains of rules
  now: still true; it also supports SCTP
S33:
  then: Service addresses are discovered through environment variables or DNS.
  notebook: "14"
  watch: the environment is fixed when the container is created, but DNS answers are not
  now: still true for pods; the proxy itself watches the API server
S34:
  then: "The kubelet is the node's agent: it talks to the control plane and runs the pods."
  notebook: "10"
  watch: follow one pod from its assignment to its running containers
  now: still true
S35:
  then: The kubelet fetches the Secrets of its pods.
  notebook: "10"
  watch: a pod waits for a missing Secret, and the same pod continues once you create it
  now: still true; tokens are issued for each pod and renewed
S36:
  then: The kubelet mounts volumes.
  notebook: "10"
  watch: a mounted file is updated later; an environment variable is not
  now: still true; an image can be a volume, too
S37:
  then: The kubelet runs containers with Docker or rkt.
  notebook: "12"
  watch: run the same pod under four runtimes
  now: "outdated: it uses CRI; dockershim was removed in 1.24, and rkt is archived"
S38:
  then: The kubelet reports the status of the node and its pods.
  notebook: "10"
  watch: stop a kubelet, and count the seconds until its node is NotReady
  now: still true; the heartbeat is now a small, separate object called a Lease
S39:
  then: The kubelet runs liveness probes.
  notebook: "11"
  watch: when probes fail, the container is killed and restarted after increasing delays
  now: still true; it runs other kinds of probes, too
S40:
  then: Several container runtimes are supported.
  notebook: "12"
  watch: compare containerd, CRI-O, Docker and rkt side by side
  now: "still true: any runtime that implements CRI works"
