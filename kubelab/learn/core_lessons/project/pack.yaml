order: [pod, deployment, spread, probes, service, backend, finale]
