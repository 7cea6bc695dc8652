# A teacher's notes on each lesson in `more/`, by the lesson's ID. The lesson's plan prints them.
# After a change, run `python -m kubelab.learn guide notebooks docs/teaching`.

"0": # more/primer.ipynb
  Common mistake: >-
    Learners put an app and its database in one pod. Ask what happens when they need three copies of
    the app.
  Board: >-
    A node that contains pods, and a pod that contains containers.
  Variation: >-
    Have learners translate a `docker run` command that they know into a pod manifest.

"00": # more/python-tour.ipynb
  Common mistake: >-
    Learners expect a command to have taken effect when it returns. Show that nothing happens until
    `c.settle()` lets time pass.
  Board: >-
    A tree of experiments, with an arrow from each one to its forks.
  Variation: >-
    Let the class choose another component to stop before the node fails.

"01": # more/reconciliation.ipynb
  Common mistake: >-
    Learners say that the Deployment created the pod. Ask them to find the event, which names the
    ReplicaSet controller.
  Board: >-
    Three boxes in a circle: observe, compare, act. You will refer to them in every lesson.
  Variation: >-
    Add the label to an unrelated pod, and ask how many pods there will be.

"02": # more/architecture.ipynb
  Common mistake: >-
    Learners say "down" for both the apps and the API server. Always ask who would notice: a
    customer or an administrator?
  Board: >-
    The table of what works. Leave it up for the rest of the day.
  Variation: >-
    Stop two components, and use the table to predict the result.

"03": # more/api-server.ipynb
  Common mistake: >-
    Learners confuse 401 and 403. 401 means "Who are you?" and 403 means "You are not allowed to do
    this."
  Board: >-
    The stages in a row, each with an example of a request that it rejects.
  Variation: >-
    Have a learner write an object that is accepted but never runs.

"04": # more/etcd.ipynb
  Common mistake: >-
    Learners assume that resourceVersion counts the versions of one object. It is actually a
    revision of the whole store.
  Board: >-
    A line of revisions, showing which clients read or watch from each one.
  Variation: >-
    Have two groups write to the same key and predict what each watch delivers.

"05": # more/raft.ipynb
  Common mistake: >-
    Learners think that the data is lost. Restart a member and read the data.
  Board: >-
    A table of the failures that 1 to 7 members tolerate, filled in by the class.
  Variation: >-
    Force a split vote, and ask why the next election succeeds.

"06": # more/controllers.ipynb
  Common mistake: >-
    Learners confuse owners and selectors. `views.owners` draws an owner as a solid line and a
    selector as a dashed line.
  Board: >-
    A Deployment, a ReplicaSet and pods. Ask which controller creates each of them.
  Variation: >-
    Put the label back on the released pod, and ask which pod the ReplicaSet deletes.

"07": # more/scheduler-filtering.ipynb
  Common mistake: >-
    Learners add up the free CPU of all nodes. Draw one box for each node, and point out that a pod
    must fit in a single box.
  Board: >-
    A grid with the nodes as columns and the filters as rows.
  Variation: >-
    Give each pair a different seed, and compare the messages.

"08": # more/scheduler-scoring.ipynb
  Common mistake: >-
    Learners expect pods to be moved when something changes. Uncordon a node and wait to show that
    no pod moves.
  Board: >-
    A table of nodes and plugins, with the total scores.
  Variation: >-
    Let the class choose the weights, and see which node wins.

"09": # more/volumes-and-preemption.ipynb
  Common mistake: >-
    Learners think that a higher priority means more CPU. Priority decides which pods are scheduled
    first and which can be preempted.
  Board: >-
    Two zones, with a volume in one of them and the nodes that can access it.
  Variation: >-
    Have the class name the victim before each preemption.

"10": # more/kubelet.ipynb
  Common mistake: >-
    Learners want to "just delete the pod". The same pod continues automatically, as its UID shows.
  Board: >-
    The steps in a row. For each one, ask what could make a pod get stuck there.
  Variation: >-
    Give the same pod four missing dependencies, and have learners find them in order.

"11": # more/probes.ipynb
  Common mistake: >-
    Learners use the same path for both probes "to be safe". Make the database fail, and count the
    restarts.
  Board: >-
    The three probes, and what happens when each one fails.
  Variation: >-
    Give each pair a different startup time, and see whose probes work for all of them.

"12": # more/container-runtime.ipynb
  Common mistake: >-
    Learners confuse images and runtimes. An image that was built with Docker runs under any of the
    runtimes.
  Board: >-
    The kubelet, the CRI, the runtimes behind it, and runc below them.
  Variation: >-
    Have the class identify the runtime using only `kubectl get node -o yaml`.

"13": # more/services-and-endpoints.ipynb
  Common mistake: >-
    Learners confuse port, targetPort and containerPort. Change one at a time, and test with curl.
  Board: >-
    An EndpointSlice, with the one controller that writes it and every kube-proxy that reads it.
  Variation: >-
    Create two Services for the same pods, and ask which endpoints each one has.

"14": # more/kube-proxy.ipynb
  Common mistake: >-
    Learners take a failed ping as proof that the Service is down. In iptables and nftables modes, a
    ClusterIP never responds to ping. In ipvs mode, every node has the address and does respond.
  Board: >-
    A packet's source and destination, before and after the node's rules.
  Variation: >-
    Open a hundred connections to three pods, and check whether the shares are equal.

"15": # more/dns.ipynb
  Common mistake: >-
    Learners blame DNS for everything. Have them try the IP address first.
  Board: >-
    The queries for one short name, each with its response.
  Variation: >-
    Add a trailing dot to the name, and ask how many queries it takes now.

"16": # more/rolling-updates.ipynb
  Common mistake: >-
    A rollout "succeeds" even though requests fail. Send requests while it is in progress.
  Board: >-
    The numbers of old and new pods over time.
  Variation: >-
    Give each group different values for maxSurge and maxUnavailable (0 and 1, 1 and 0, or 100% and
    0). Ask which needs the most capacity and which finishes first.

"17": # more/node-failure.ipynb
  Common mistake: >-
    Learners assume that shorter timeouts are better. Ask what they would cost when a network switch
    fails for 30 seconds.
  Board: >-
    A timeline with the 50 s and 300 s intervals.
  Variation: >-
    Half of the class plays the data center and knows what is running, while the other half has only
    kubectl.

"18": # more/end-to-end.ipynb
  Common mistake: >-
    Learners mistake the order of events for cause and effect. For each card, ask which component
    acted and what it had received.
  Board: >-
    The cards themselves. Take a photo of them.
  Variation: >-
    Use a thousand nodes instead of three, and ask whether it takes longer.

"19": # more/rbac-quotas-network-policies.ipynb
  Common mistake: >-
    Names stop resolving as soon as learners add an egress rule. Use this to show that DNS is egress
    traffic too.
  Board: >-
    A table of which pods may reach which.
  Variation: >-
    Half of the class writes a NetworkPolicy, and the other half looks for a pod that still gets
    through.

"20": # more/operators.ipynb
  Common mistake: >-
    Learners keep state in variables. Restart the controller while it is working. Also, a controller
    that raises an exception appears to do nothing, but its row in `views.controllers(c)` shows the
    error.
  Board: >-
    The loop from lesson 01: observe, compare, act. Next to it, list all of the events that an
    edge-triggered controller must not miss.
  Variation: >-
    Pairs swap their controllers and try to break them using only `c.faults` and kubectl.

"21": # more/troubleshooting.ipynb
  Common mistake: >-
    Learners change things before they know the cause. Have one partner type and the other ask
    questions, and let only the second one decide on changes.
  Board: >-
    A table with the columns *symptom*, *component*, *is it acting?* and *why not?*, and a row for
    each incident.
  Variation: >-
    Hold a tournament with the same seed for everyone, using the notebook's points. The stars show
    the difficulty.

"22": # more/inspecting-a-cluster.ipynb
  Common mistake: >-
    Learners pick the first suggested fix just because it is listed first. Ask who is hurt by a
    smaller request.
  Board: >-
    The headings *certain*, *likely* and *cannot say*, each with an example from the class.
  Variation: >-
    Half of the class breaks a copy of the cluster with `c.faults`, and the other half sees only the
    answers.

"23": # more/control-plane-maintenance.ipynb
  Common mistake: >-
    Learners try `kubectl logs` while the API server is down. Ask what on the machine still has the
    log.
  Board: >-
    systemd → kubelet → four static pods → everything else.
  Variation: >-
    One partner breaks a manifest, and the other may use only the node's shell.

"24": # more/load-and-autoscaling.ipynb
  Common mistake: >-
    Learners expect the HPA to know how much traffic there is. Ask what a pod at its CPU limit
    reports when traffic doubles.
  Board: >-
    The loop from pods to metrics-server, the HPA and the Deployment, with the delay of each step.
  Variation: >-
    One learner moves the rate slider while the class predicts the next replica count.

"25": # more/requests-limits-qos.ipynb
  Common mistake: >-
    Learners think that the kubelet evicts pods by QoS class. It compares each pod's usage with its
    request.
  Board: >-
    One bar per pod, with marks for its request, its usage and its limit.
  Variation: >-
    Change only the requests in `25-pressure.yaml` so that each of the three pods in turn is the one
    that is evicted.

"26": # more/shipping-your-app.ipynb
  Common mistake: >-
    Learners take `Running` to mean that the app works. Ask what Kubernetes has actually tested.
  Board: >-
    The two paths to a node: the image through the registry, and the manifest through the API
    server.
  Variation: >-
    Learners replace `app.py` with an app of their own, and a partner writes its manifests from
    their notes.

"27": # more/ingress-and-gateway.ipynb
  Common mistake: >-
    Learners hear that ingress-nginx is retired and conclude that the Ingress API is, too. Only that
    controller is retired.
  Board: >-
    The two connections, from the client to the proxy and from the proxy to a pod, with the error
    that each failure causes.
  Variation: >-
    Split the traffic between two versions by replica counts and then by weights, and ask what
    scaling one version does to each split.

"28": # more/pod-network.ipynb
  Common mistake: >-
    Learners confuse Linux network namespaces with Kubernetes namespaces. Only the former affect
    packets.
  Board: >-
    Two nodes with their pod CIDRs and routing tables.
  Variation: >-
    Ask the class to write node-2's routing table, and then check it with `c.shell`.

"29": # more/jobs-and-cronjobs.ipynb
  Common mistake: >-
    Learners put a field at the wrong level of a CronJob. Have them label its three nested specs:
    CronJob, Job and pod.
  Board: >-
    A timeline of a 90-second task that is scheduled every minute, under each concurrency policy.
  Variation: >-
    Stop the controller manager for ten minutes, and predict how many Jobs the CronJob creates when
    it returns.

"30": # more/helm-and-kustomize.ipynb
  Preparation: >-
    One cell runs the real Helm, which Binder includes. On the website, demonstrate it instead.
  Common mistake: >-
    Learners expect the cluster to follow their files. Ask why staging still has the old setting.
  Board: >-
    Base plus overlay, and chart plus values, both leading to plain manifests.
  Variation: >-
    Half of the class adds an environment variable with a patch, and the other half adds it to the
    chart as a value.

"31": # more/assemble-a-cluster.ipynb
  Common mistake: >-
    Learners expect a worker to be ready once it has joined. Ask what would give a pod its IP
    address.
  Board: >-
    A ladder from "stored" to "answers by name". Write each component next to the rung that it makes
    possible.
  Variation: >-
    Let the class choose another order, such as CoreDNS before kube-proxy, and predict each result.
