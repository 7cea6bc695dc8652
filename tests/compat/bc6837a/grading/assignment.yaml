title: The core tasks
items:
- tour/spread
- api-server/no-room
- etcd/survive-two
- controllers/stuck-rollout
- scheduler/gpu
- kubelet/stuck
- kube-proxy/connect
- dns/fewer-queries
- assemble/unfinished
- week4/color
- cka/node-port
