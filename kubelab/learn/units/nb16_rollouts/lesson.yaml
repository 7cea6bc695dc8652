kind: Lesson
format: 1
id: "16"
title: "Rolling updates: changing an app without downtime"
language: en
minutes: 50
misconceptions: [M33, M34]

questions:
  a:
    ask: >-
      The Deployment web has four pods and the default rollout settings. You give it a new image.
      What is the largest number of pods at any one time, not counting terminating ones?
    options:
      four:
        say: four, because each pod is updated in place
        because: >-
          A Deployment never changes the image of an existing pod; it creates new pods from the new
          template.
        misconception: M02
      five:
        say: five
      eight:
        say: eight, because four new pods start before the old ones are deleted
        because: >-
          Starting all of the new pods at once requires a maxSurge of 100%, and the default is 25%.
    reason: >-
      A rolling update runs at most the desired number of replicas plus maxSurge, which is 25% by
      default.
    todo: set the new image and run the cluster for a minute
    ask_cause: Which event allowed the last old pod to be deleted?
    answer: questions.answer_surge
    evidence: questions.explain_surge
    stage: questions.stage_new_version
    cause: questions.find_surge_cause

  e:
    ask: web has four replicas. With which limits does its rollout finish soonest?
    options:
      both:
        say: maxSurge 1 and maxUnavailable 1
        because: Two pods start at a time, so the rollout takes two rounds.
      careful:
        say: maxSurge 1 and maxUnavailable 0
        because: Only one pod starts at a time, so the rollout takes four rounds.
      frugal:
        say: maxSurge 0 and maxUnavailable 1
        because: Deleting a pod first saves room, but still only one pod starts at a time.
      surge:
        say: maxSurge 4 and maxUnavailable 0
    reason: The sum of the two limits is the number of pods that can start at the same time.
    answer: pace.answer_fastest
    evidence: pace.explain_fastest
    stage: pace.stage_fastest

  b:
    ask: >-
      The next image name has a typo, so the image does not exist. Which pods are serving a minute
      later?
    options:
      none:
        say: none, because the new version is broken
        because: >-
          maxUnavailable stops the controller from deleting more old pods while the new ones are not
          available.
        misconception: M06
      three:
        say: three old pods, because the rollout is stuck
      four:
        say: four old pods, because the Deployment rolled back automatically
        because: >-
          A Deployment never rolls back by itself, and maxUnavailable let it delete an old pod at
          the very start.
        misconception: M01
    reason: >-
      A rollout deletes as many old pods as maxUnavailable allows, and then waits for new pods to
      become available.
    todo: set the image to kubelab/http:missing and run the cluster for a minute
    ask_cause: Which event started the rollout?
    answer: questions.answer_bad_image
    evidence: questions.explain_bad_image
    stage: questions.stage_bad_image
    cause: questions.find_bad_image_cause

  c:
    ask: >-
      The app hasty takes 15 s to start listening and has no probe. You start a rolling update while
      a client keeps sending requests. How many of them fail over the next 20 to 30 seconds?
    options:
      none:
        say: none, because a rolling update replaces only a few pods at a time
        because: >-
          The rollout waits only for pods to be Ready, and without a probe they are Ready before
          they listen.
        misconception: M34
      some:
        say: some
      all:
        say: all of them, until you roll back
        because: >-
          The new version works, so requests succeed again as soon as the new pods are listening.
    reason: >-
      Without a readiness probe, a pod is Ready as soon as its containers are running, so it
      receives traffic and replaces an old pod too early.
    todo: restart the Deployment hasty while sending it requests
    ask_cause: Which event made a request fail?
    answer: questions.answer_missing_probe
    evidence: questions.explain_missing_probe
    stage: questions.stage_missing_probe
    cause: questions.find_missing_probe_cause

  d:
    ask: >-
      The StatefulSet db has the pods db-0, db-1 and db-2. You roll out a new version. What happens
      first?
    options:
      beside:
        say: a second db-0 is created, and then the old one is deleted
        because: >-
          Two pods in a namespace cannot have the same name, so the old pod has to be deleted first.
        misconception: M33
      up:
        say: db-0 is deleted, and then a new db-0 is created
        because: >-
          A StatefulSet creates its pods from the lowest ordinal up, but it updates them in the
          opposite order.
      down:
        say: db-2 is deleted, and then a new db-2 is created
    reason: >-
      By default, a StatefulSet replaces one pod at a time, starting with the highest ordinal, and
      deletes each pod before recreating it.
    todo: set a new image for db and run the cluster for a minute
    ask_cause: Which event allowed the second pod to be replaced?
    answer: questions.answer_update_order
    evidence: questions.explain_update_order
    stage: questions.stage_update_order
    cause: questions.find_update_order_cause

exercises:
  1:
    text: >-
      a Deployment with four replicas that rolls out a good version with no failed requests and four
      pods ready at all times, and never replaces an old pod with a bad version
    takes: manifest
    check: exercises.check_safe_rollout
    hints:
    - >-
      two things go wrong here: an old pod is deleted before a new one is ready, and a new pod
      counts as available too soon
    - run kubectl explain deployment.spec, and read about strategy.rollingUpdate and minReadySeconds
    - "set maxUnavailable: 0 and minReadySeconds: 20"
    form: half
    methods: [V2]

  2:
    text: >-
      fix the rollout of shop so that every pod runs version 2, while keeping at least three pods
      ready and leaving the quota unchanged
    takes: cluster
    check: exercises.check_stuck_rollout
    hints:
    - which controller cannot do its work? kubectl describe replicaset shows its Events
    - the strategy creates a fifth pod first, but the quota allows only four
    - "with maxSurge: 0 and maxUnavailable: 1, an old pod is deleted first to make room"
    form: open
    methods: [V1, V4]

  3:
    text: >-
      write desired(now, used, target), which returns the replica count that an autoscaler chooses,
      given the current number of pods, their CPU usage and the target (both as a percentage of the
      request)
    takes: function
    parameters: [now, used, target]
    check: exercises.check_desired_replicas
    hints:
    - if each pod uses twice the target, there should be twice as many pods
    - round up to a whole pod
    - if used is within 10% of the target, the replica count does not change
    form: transfer
    methods: [V3]
