kind: Lesson
format: 1
id: "24"
title: Load and autoscaling
language: en
minutes: 50

questions:
  a:
    ask: >-
      Two pods can serve 50 requests per second within their CPU limits. Clients now send 100 per
      second, and give up after two seconds. What happens?
    options:
      timeout:
        say: about half of the requests succeed slowly, and the rest time out
      killed:
        say: the containers are killed for exceeding their CPU limit
        because: >-
          A container that reaches its CPU limit is throttled; only a memory limit gets it killed.
      scaled:
        say: the Deployment adds pods until all requests succeed
        because: >-
          A Deployment keeps the number of replicas that you specify, and knows nothing about
          traffic.
      slower:
        say: all requests succeed, but each takes twice as long
        because: >-
          When requests arrive faster than they finish, the queue keeps growing instead of settling
          at a longer wait.
    reason: A CPU limit caps throughput, so excess requests queue up until their clients time out.
    todo: raise the rate and run the cluster for 40 seconds
    answer: questions.answer_overload
    evidence: questions.explain_overload
    stage: questions.stage_overload

  b:
    ask: >-
      Traffic jumps to 90 requests per second, which takes 8 pods at the 50% target. There are 2
      pods, each with a CPU request and limit of 500m. What is the first new replica count that the
      HPA sets?
    options:
      three:
        say: 3, because it adds one pod at a time
        because: The HPA scales in proportion to utilization, so it can add several pods at once.
      eight:
        say: 8, because that is what the traffic requires
        because: >-
          The HPA sees only the CPU that the pods use, not the requests that they fail to serve.
      twelve:
        say: 12, because overloaded pods trigger the maximum
        because: maxReplicas is only an upper bound on the result of the formula.
      four:
        say: 4, because the pods report about 100% utilization
    reason: >-
      The HPA multiplies the replica count by measured utilization divided by the target, and a pod
      cannot use more CPU than its limit.
    todo: apply the HPA, raise the rate and run the cluster for a minute
    answer: questions.answer_scale_up
    evidence: questions.explain_scale_up
    stage: questions.stage_scale_up

  c:
    ask: >-
      Traffic drops back to 20 requests per second, which two pods can serve. When does the HPA
      first remove pods?
    options:
      next:
        say: within about 30 seconds, as soon as it sees the low utilization
        because: >-
          The HPA calculates a lower count that soon, but it does not act on a single low reading.
      never:
        say: never, because scaling down is left to you
        because: The HPA scales in both directions, down to minReplicas.
      five:
        say: after utilization has stayed low for about five minutes
      idle:
        say: only when a pod receives no requests at all
        because: >-
          The Service spreads requests over all ready pods, and the HPA looks only at their average.
    reason: >-
      When scaling down, the HPA uses its highest recommendation within the stabilization window,
      which is five minutes by default.
    todo: lower the rate and run the cluster for six minutes
    answer: questions.answer_scale_down
    evidence: questions.explain_scale_down
    stage: questions.stage_scale_down

exercises:
  1:
    text: a Deployment named web that the HPA scales to 4 to 8 pods at 50 requests per second
    takes: manifest
    check: exercises.check_scalable_app
    hints:
    - the HPA's target is a percentage. What is it a percentage of?
    - the load uses 1000m in total, and the HPA keeps each pod at half of its CPU request
    - "add resources: {requests: {cpu: 400m}} to the container"
    form: half
    methods: [V2]

  2:
    text: an HPA named web that uses at most 5 pods when idle and survives two jumps in traffic
    takes: manifest
    check: exercises.check_spike
    hints:
    - new pods arrive too late for a sudden jump, so the capacity must already be running
    - one pod serves 25 requests per second. How many pods does each rate need?
    - set minReplicas to 5 and maxReplicas to 12
    form: open
    methods: [V2]
