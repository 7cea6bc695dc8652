# Values for the Zero to JupyterHub Helm chart, giving each learner their own JupyterLab.
# The hub's network policy blocks private IP addresses. This does not affect kubelab, which needs
# only the loopback address.
singleuser:
  image:
    name: REGISTRY/kubelab # see rooms.md for how to build it
    tag: "1"
  defaultUrl: /lab/tree/notebooks/0-start.ipynb
  cpu:
    guarantee: 0.05
    limit: 1
  memory:
    guarantee: 460M # JupyterLab, the terminals' cluster and one notebook
    limit: 1G
  # A one-day class needs no storage. For a longer one, use `dynamic` and mount it next to the notebooks.
  storage:
    type: none
  startTimeout: 300
cull:
  enabled: true
  timeout: 3600 # idle seconds, enough for a lunch break
prePuller:
  hook:
    enabled: true # so that the first learner does not wait for the image
scheduling:
  userScheduler:
    enabled: true # packs learners onto few nodes, so that empty ones can be removed
