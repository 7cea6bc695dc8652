"""The etcdctl command lines that the etcd view writes."""

# The two things for which the controls would otherwise need a shell.
STOP_WATCHES = "pkill -f 'etcdctl watch'"
NEW_LEASE = "--lease=$({} | cut -d' ' -f2)"
