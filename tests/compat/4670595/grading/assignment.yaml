title: Week 14
items:
- etcd/survive-two
- scheduler/gpu
- dns/fewer-queries
- app-storage/keep-data
- app-traffic/publish
- cka/node-port
- week14/alias
- week14/claim
