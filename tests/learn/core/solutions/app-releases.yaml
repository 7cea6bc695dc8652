app-releases/no-downtime:
  right:
    as in the lesson:
    - &rolling sed -i s/Recreate/RollingUpdate/ tickets/tickets.yaml
    - &two "sed -i 's/replicas: 1/replicas: 2/' tickets/tickets.yaml"
    - &probe >-
      echo '        readinessProbe: {httpGet: {path: /ready, port: 3000}}' >> tickets/tickets.yaml
    - &hook >-
      echo '        lifecycle: {preStop: {sleep: {seconds: 5}}}' >> tickets/tickets.yaml
    - &apply kubectl apply -f tickets/
    the default strategy, four replicas, a TCP probe and a command:
    - "sed -i '/strategy/d; /Recreate/d; s/replicas: 1/replicas: 4/' tickets/tickets.yaml"
    - "echo '        readinessProbe: {tcpSocket: {port: 3000}}' >> tickets/tickets.yaml"
    - "echo '        lifecycle: {preStop: {exec: {command: [sh, -c, sleep 3]}}}' >> tickets/tickets.yaml"
    - *apply
    a startup probe: [*rolling, *two, *probe, sed -i s/readiness/startup/ tickets/tickets.yaml, *hook, *apply]
    one change at a time: [*two, *apply, *rolling, *apply, *probe, *apply, *hook, *apply]
  wrong:
    untouched: []
    Recreate: [*two, *probe, *hook, *apply]
    no probe: [*rolling, *two, *hook, *apply]
    a liveness probe: [*rolling, *two, *probe, sed -i s/readiness/liveness/ tickets/tickets.yaml, *hook, *apply]
    the example's port: [*rolling, *two, *probe, "sed -i 's/port: 3000/port: 8080/' tickets/tickets.yaml", *hook, *apply]
    no hook: [*rolling, *two, *probe, *apply]
    a hook outside the container: [*rolling, *two, *probe, *hook, "sed -i 's/  lifecycle/lifecycle/' tickets/tickets.yaml", *apply]
    one replica: [*rolling, *probe, *hook, *apply]
    scaled only by a command: [*rolling, *probe, *hook, *apply, kubectl scale deployment tickets --replicas=3]
  feedback:
    Recreate: strategy.type Recreate
    no probe: no readinessProbe
    a liveness probe: no readinessProbe
    the example's port: "8080: connect: connection refused"
    no hook: no preStop
    a hook outside the container: puts it under spec.template.spec
    one replica: had no endpoints after losing pod
    scaled only by a command: the files alone
