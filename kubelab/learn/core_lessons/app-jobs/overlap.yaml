kind: Question
title: What if a scheduled run takes too long?
ask: A backup is due every minute, and takes 150 seconds. What happens when the second one is due?
files: [cronjob.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f cronjob.yaml
  skip 130s
evidence:
- kubectl get jobs
- kubectl events --for cronjob/backup | tail -2
options:
- say: It waits for the first to finish.
  when: {shows: Running, lacks: 'Running.*Running|Deleted'}
  because: The default policy is Allow. Even Forbid skips the runs that are due meanwhile, and starts only the latest, late.
- say: It takes the place of the first.
  when: {shows: Deleted, lacks: 'Running.*Running'}
  because: It would with concurrencyPolicy Replace, but the default is Allow.
- say: It runs at the same time as the first.
  when: {shows: 'Running.*Running'}
  because: The default concurrencyPolicy is Allow, so the controller creates a Job whenever one is due.
conclusion: By default, a CronJob starts each run on time, even if the previous one is still going.
try: Type `skip 5m`, and then `kubectl get jobs`. How many finished Jobs are kept?
