kind: Lesson
format: 1
id: "31"
title: Assemble a cluster
language: en
minutes: 30

questions:
  a:
    retired: true
    ask: >-
      etcd is the only control plane component that runs. How far do a Deployment and a request to
      it get?
    options:
      refused:
        say: the Deployment cannot be stored
      stored:
        say: the Deployment is stored, but it has no pods
        because: kubectl never talks to etcd. Only the API server does.
      pending:
        say: the pods exist, but they are not assigned to a node
        because: etcd has no logic for Kubernetes objects, so it creates no pods.
    reason: Every read and write goes through the API server.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_etcd
    evidence: questions.explain_progress
    stage: questions.stage_etcd

  b:
    retired: true
    ask: >-
      etcd and the API server are the only control plane components that run. How far do a
      Deployment and a request to it get?
    options:
      refused:
        say: the Deployment cannot be stored
        because: The API server needs only etcd in order to accept an object.
      stored:
        say: the Deployment is stored, but it has no pods
      pending:
        say: the pods exist, but they are not assigned to a node
        because: The API server stores a Deployment, but controllers create its pods.
    reason: The API server stores the desired state, and leaves acting on it to others.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_apiserver
    evidence: questions.explain_progress
    stage: questions.stage_apiserver

  c:
    retired: true
    ask: >-
      The controller manager starts after the Deployment was stored. There is no scheduler. How far
      do a Deployment and a request to it get?
    options:
      stored:
        say: the Deployment is stored, but it has no pods
        because: A controller lists the existing objects when it starts.
      pending:
        say: the pods exist, but they are not assigned to a node
      assigned:
        say: the pods are assigned to a node, but they cannot be reached
        because: Controllers create pods without a node, and the scheduler chooses one.
    reason: Controllers act on the current state, whenever it was written.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_controllers
    evidence: questions.explain_progress
    stage: questions.stage_controllers

  d:
    retired: true
    ask: >-
      The whole control plane runs, on the cluster's only node. How far do a Deployment and a
      request to it get?
    options:
      pending:
        say: the pods exist, but they are not assigned to a node
      assigned:
        say: the pods are assigned to a node, but they cannot be reached
        because: The scheduler filters out a node whose taints a pod does not tolerate.
      pod:
        say: a request works by pod IP only
        because: A pod cannot run until the scheduler finds a node that accepts it.
    reason: The scheduler leaves a pod Pending if no node passes its filters.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_scheduler
    evidence: questions.explain_progress
    stage: questions.stage_scheduler

  e:
    ask: >-
      A worker joins a complete control plane. No add-ons are installed. How far do a Deployment and
      a request to it get?
    options:
      pending:
        say: the pods exist, but they are not assigned to a node
      assigned:
        say: the pods are assigned to a node, but they cannot be reached
        because: The worker is NotReady, so it has a taint that keeps pods away.
      pod:
        say: a request works by pod IP only
        because: Pod IPs come from a network plugin, which Kubernetes does not include.
    reason: A node is NotReady until a network plugin has configured it.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_worker
    evidence: questions.explain_progress
    stage: questions.stage_worker

  f:
    ask: >-
      The cluster has a control plane and a worker, and its only add-on is a network plugin. How far
      do a Deployment and a request to it get?
    options:
      pending:
        say: the pods exist, but they are not assigned to a node
        because: The scheduler tries waiting pods again when a node becomes ready.
      pod:
        say: a request works by pod IP only
      service:
        say: a request works by pod IP and by ClusterIP, but not by name
        because: A ClusterIP works only through the rules that kube-proxy writes.
    reason: The network plugin connects pods, but it does not implement Services.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_network
    evidence: questions.explain_progress
    stage: questions.stage_network

  g:
    retired: true
    ask: >-
      The cluster's only add-ons are a network plugin and kube-proxy. How far do a Deployment and a
      request to it get?
    options:
      pod:
        say: a request works by pod IP only
        because: kube-proxy also writes rules for Services that are older than it is.
      service:
        say: a request works by pod IP and by ClusterIP, but not by name
      name:
        say: a request works by pod IP, by ClusterIP and by name
        because: kube-proxy handles addresses. Names need a DNS server.
    reason: kube-proxy makes ClusterIPs work, and has nothing to do with names.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_proxy
    evidence: questions.explain_progress
    stage: questions.stage_proxy

  h:
    ask: >-
      CoreDNS is the last component to be installed, and the client pod is not restarted. How far do
      a Deployment and a request to it get?
    options:
      pod:
        say: a request works by pod IP only
        because: CoreDNS does not affect the rules that kube-proxy has written.
      service:
        say: a request works by pod IP and by ClusterIP, but not by name
        because: The client has had the DNS Service's address since it started.
      name:
        say: a request works by pod IP, by ClusterIP and by name
    reason: Each pod gets the DNS Service's fixed ClusterIP from its kubelet.
    todo: add this step's component, and run try_app so that it has time to start
    answer: questions.answer_dns
    evidence: questions.explain_progress
    stage: questions.stage_dns

exercises:
  1:
    text: create a cluster with two workers whose pods get addresses from 10.32.0.0/16
    takes: cluster
    check: exercises.check_cluster
    hints:
    - pass the range to kubeadm init with --pod-network-cidr
    - run the join command that it prints on node-1 and on node-2
    - the nodes stay NotReady until you apply pod-network.yaml
    form: transfer
    methods: [V1]
