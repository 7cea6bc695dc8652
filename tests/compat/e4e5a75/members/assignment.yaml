title: etcd
items:
- etcd/survive-two
