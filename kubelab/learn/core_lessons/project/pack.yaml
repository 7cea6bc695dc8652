format: 3
order: [pod, deployment, spread, probes, service, backend, finale]
