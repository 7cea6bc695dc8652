kind: Question
title: What if a run is due while the API server is down?
ask: You create the CronJob, and stop the API server before its first run. What happens when a backup is due?
files: [cronjob.yaml]
start: {nodes: 1}
then: |
  kubectl apply -f cronjob.yaml
  stop apiserver-1
  skip 130s
evidence:
- etcdctl get /registry/ --prefix --keys-only | grep backup
- ssh node-1 crictl ps -a --name backup
options:
- say: The kubelet starts it on time.
  when: {shows: 'Running +backup'}
  because: A kubelet knows only the pods that are assigned to its node, and nothing about schedules.
- say: Neither a Job nor a pod appears.
  when: {shows: /cronjobs/, lacks: '/jobs/|Running'}
  because: The CronJob controller can create a Job only through the API server, so etcd has just the CronJob.
- say: A Job appears, but its pod has to wait.
  when: {shows: /jobs/, lacks: Running}
  because: Controllers never write to etcd themselves. Without the API server, not even the Job is stored.
conclusion: Every run of a CronJob begins with a new object, so none can start without the API server.
try: Type `start apiserver-1`, and press End. How many of the missed runs start?
