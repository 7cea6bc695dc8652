"""The hints of the kube-proxy lab, one for each rule."""

EVERY_PORT = (
    "Every port of every Service that has a ClusterIP needs rules that match that address, the "
    "port's protocol and its number."
)
LAST_RULE = (
    "The last rule of a port must take all the packets that remain, so its probability is 1."
)
PORT_NAME = (
    "In each slice, look up the port that has the same name as the Service's port, and use its "
    "number. A slice that lacks it contributes no endpoints."
)
READY = "An endpoint that is not ready must get no traffic."
FIRST_ADDRESS = "Use only the first address of each endpoint."
STALE = (
    "Rules stay in the kernel until you remove them, so replace the old ones whenever a Service "
    "or its endpoints change."
)
REJECT = (
    "A port without ready endpoints needs a REJECT rule with its own protocol, even if its "
    "Service has no slices."
)
EVERY_ENDPOINT = (
    "Every ready endpoint, in any of the Service's slices, needs a rule that packets can reach."
)
SHARES = (
    "Each rule sees only the packets that the rules before it did not take, so its probability "
    "depends on how many endpoints are left."
)
ATOMIC = (
    "Packets keep arriving between two commands. Compute all the rules first, and install them "
    "with one command."
)
