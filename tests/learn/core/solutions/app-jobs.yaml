app-jobs/repair:
  right:
    a sidecar and Forbid:
    - &schedule sed -i 's|0 3|*/2 *|' backup/cronjob.yaml
    - &init "sed -i 's/- name: proxy/initContainers:\\n          &/' backup/cronjob.yaml"
    - &always "echo '            restartPolicy: Always' >> backup/cronjob.yaml"
    - &forbid "echo '  concurrencyPolicy: Forbid' >> backup/cronjob.yaml"
    - &apply kubectl apply -f backup/
    odd minutes, OnFailure and no history:
    - sed -i 's|0 3|1-59/2 *|; s/Never/OnFailure/' backup/cronjob.yaml
    - *init
    - *always
    - "echo '      ttlSecondsAfterFinished: 0' >> backup/cronjob.yaml"
    - *forbid
    - *apply
    in stages, deleting the stuck Job: [*schedule, *apply, skip 3m, *init, *always, *forbid, *apply, kubectl delete jobs --all]
  wrong:
    no sidecar: [*schedule, *forbid, *apply]
    an ordinary init container: [*schedule, *init, *forbid, *apply]
    no proxy: [*schedule, "sed -i '/name: proxy/,$d' backup/cronjob.yaml", *forbid, *apply]
    two minutes past the hour: ["sed -i 's/0 3/2 */' backup/cronjob.yaml", *init, *always, *forbid, *apply]
    no concurrencyPolicy: [*schedule, *init, *always, *apply]
    Replace: [*schedule, *init, *always, *forbid, sed -i s/Forbid/Replace/ backup/cronjob.yaml, *apply]
    concurrencyPolicy in the Job's spec: [*schedule, *init, *always, *forbid, "sed -i 's/concurrency/    &/' backup/cronjob.yaml", *apply]
    in stages, leaving the stuck Job: [*schedule, *apply, skip 3m, *init, *always, *forbid, *apply]
  feedback:
    no sidecar: saw that a new pod of trial is not finished, because container proxy still runs
    an ordinary init container: the init container proxy has not finished
    no proxy: Connection refused
    two minutes past the hour: SCHEDULE 2 * * * *
    no concurrencyPolicy: concurrencyPolicy Allow
    Replace: concurrencyPolicy Replace
    concurrencyPolicy in the Job's spec: puts it under spec.jobTemplate.spec
    in stages, leaving the stuck Job: an earlier version of the file
