# The cards of the course: an outdated belief, what is true today, and a page that confirms it.

S11:
  belief: a ReplicationController maintains the number of replicas
  today: ReplicaSets do this, and you usually manage them through a Deployment.
  source: https://kubernetes.io/docs/concepts/workloads/controllers/replicationcontroller/
S14:
  belief: an Endpoints object lists the pods behind a Service
  today: EndpointSlices do this. The Endpoints API has been deprecated since Kubernetes 1.33.
  source: https://kubernetes.io/blog/2025/04/24/endpoints-deprecation/
S26:
  belief: headless Services have no DNS name
  today: They do have one. It resolves to the IP addresses of the pods instead of a ClusterIP.
  source: https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
S37:
  belief: the kubelet runs containers with Docker or rkt
  today: >-
    The kubelet works with any runtime that implements the Container Runtime Interface (CRI). Its
    built-in support for Docker Engine, dockershim, was removed in Kubernetes 1.24.
  source: https://kubernetes.io/docs/setup/production-environment/container-runtimes/
