format: 5
order: [pod, deployment, spread, probes, service, backend, finale]
