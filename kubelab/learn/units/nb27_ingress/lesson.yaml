kind: Lesson
format: 1
id: "27"
title: "Ingress and Gateway: traffic from outside the cluster"
language: en
minutes: 50

questions:
  a:
    ask: >-
      You apply an Ingress to a new cluster that can create cloud load balancers but has no add-ons.
      What happens?
    options:
      stored:
        say: it is stored, but it never gets an address
      address:
        say: it gets an address, as a Service of type LoadBalancer does
        because: >-
          The cloud's Service controller acts only on Services, and no standard component acts on
          Ingresses.
      rejected:
        say: the API server rejects it, because its class does not exist
        because: >-
          The API server does not check that the class exists, because you may install the
          controller later.
    reason: >-
      An Ingress only describes routing rules. It has no effect until you install a controller for
      its class.
    todo: apply the Ingress shop
    answer: questions.answer_no_controller
    evidence: questions.explain_no_controller
    stage: questions.stage_no_controller

  b:
    ask: >-
      The Ingress sends the prefix / to shop and the prefix /api to api. Which app receives a
      request for /apiary?
    options:
      api:
        say: api
        because: >-
          A prefix is compared by whole path segments, and apiary is not the same segment as api.
      neither:
        say: neither, so the proxy responds with 404
        because: The prefix / matches every path, so there is always a matching rule for this host.
      shop:
        say: shop
    reason: A prefix matches whole path segments, and the longest matching prefix wins.
    todo: install the ingress controller and wait until the Ingress has an address
    answer: questions.answer_prefix
    evidence: questions.explain_prefix
    stage: questions.stage_prefix

  c:
    ask: >-
      You scale api to zero pods. What does a client get when it requests /api through the Gateway?
    options:
      "503":
        say: an HTTP error with status 503
      refused:
        say: connection refused, as with any Service that has no endpoints
        because: >-
          The client connects to the proxy, which is still running and accepts the connection.
      fallback:
        say: a response from shop, because its rule also matches
        because: >-
          The proxy chooses a rule by the request alone, and does not try another if the backend is
          down.
    reason: >-
      The client's connection ends at the proxy, so the proxy reports a missing backend as an HTTP
      error.
    todo: create the Gateway and its route, and scale api to zero
    answer: questions.answer_no_endpoints
    evidence: questions.explain_no_endpoints
    stage: questions.stage_no_endpoints

exercises:
  1:
    text: repair the HTTPRoute, so that paths under /api reach api and all others reach shop
    takes: manifest
    check: exercises.check_repaired_route
    hints:
    - apply the route to a fork of the cluster, and read the conditions in its status
    - compare the route's host name with the listener's, and its ports with the Services'
    - use shop.example.com, the Service port 80, and the path type PathPrefix
    form: half
    methods: [V2]

  2:
    text: "an HTTPRoute that sends 20% of requests, and all with the header version: v2, to shop-v2"
    takes: manifest
    check: exercises.check_canary
    hints:
    - you need two rules, one for requests with the header and one for the rest
    - a rule can list several backendRefs, each with a weight
    - "match with headers: [{name: version, value: v2}], and use the weights 80 and 20"
    form: open
    methods: [V2]
