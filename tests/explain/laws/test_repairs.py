"""The law "Repairs": after one of two faults is repaired, the ending says what still fails.

The simulator is the judge. On a fork of the lecture's cluster, the user writes an object, and a
running pod on each node looks up a name and connects to web. A failure counts if it is still there
after 90 seconds. Once both faults are repaired, nothing that works is marked as failing.
"""

import re
from functools import cache, lru_cache
from itertools import permutations
from zlib import crc32

import pytest

from kubelab import Cluster
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.explain.forks import fork_disposable, fork_frozen
from kubelab.explain.traffic.probes import Client, Probe, send_probes
from kubelab.node.runtime.cri.api import RUNNING
from tests.explain.laws.length import check_length
from tests.support.endings import play_lines
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

DNS = "kubectl scale deployment coredns -n kube-system --replicas="
ATTEMPTS = 12


def switch(*names):
    return ["; ".join(f"{verb} {name}" for name in names) for verb in ("stop", "start")]


# A fault, its repair, and the words that name it.
FAULTS = {
    "servers": (*switch("apiserver-1", "apiserver-2"), "API server 2[^.]* are stopped"),
    "quorum": (*switch("etcd-1", "etcd-2"), "etcd-2[^.]* are stopped"),
    "member": (*switch("etcd-3"), "etcd-3[^.]* stopped"),
    "manager": (*switch("controller-manager"), "controller manager is stopped"),
    "scheduler": (*switch("scheduler"), "scheduler is stopped"),
    "kubelet": (*switch("kubelet/node-3"), "kubelet on node-3 is stopped"),
    "proxy": (*switch("kube-proxy/node-1"), "kube-proxy on node-1 is stopped"),
    "power": ("stop_node node-2", "start_node node-2", "node-2(, which)? is powered off"),
    "cable": ("partition node-3", "heal", "partition [^.]*node-3"),
    "link": ("partition node-1 from node-2", "heal", "partition [^.]*node-[12]"),
    "split": ("partition apiserver-1 etcd-1", "heal", "partition [^.]*etcd-1"),
    "dns": (f"{DNS}0", f"{DNS}2", "(?:coredns is scaled to 0|kube-dns)"),
}
UNREACHABLE = (
    r"(cannot|no longer) (reach|resolve)|some of the time|no name can|requests to web fail\b"
)
SYMPTOMS = {
    "write": "nothing can be changed|accepts no writes|kubectl's requests",
    "lookup": UNREACHABLE,
    "connection": UNREACHABLE,
}
CASES = {
    f"{first}-{second}-{repaired}-{load}": (first, second, repaired, load)
    for first, second in permutations(FAULTS, 2)
    # A second partition would replace the first.
    if FAULTS[first][1] != FAULTS[second][1]
    for repaired in (first, second)
    for load in ("idle", "load")
}
SAMPLE = [
    "servers-power-power-idle",
    "manager-power-power-load",
    "servers-quorum-servers-idle",
    "scheduler-manager-manager-idle",
]
SHUFFLED = sorted(CASES, key=lambda name: (name not in SAMPLE, crc32(name.encode())))


@cache
def boot():
    c = Cluster(nodes=3, etcd=3, apiservers=2)
    c.kubectl("create deployment web --image=nginx:1.27 --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=nicolaka/netshoot -- sleep infinity")
    c.settle()
    return c


@lru_cache(2)
def inject(fault):
    c = boot().fork()
    play_lines(c, FAULTS[fault][0])
    return c


def play(c, line):
    """Return the ending of a line, and what the workbench shows of it."""
    if line.startswith("kubectl") and c.fork().terminal(line).status:
        pytest.skip("the other fault makes the command fail")
    page = play_lines(c, line)
    chapter, shown = page.live.view.position.chapter, page.head["sentence"]
    print(f"\n{line}: {shown['text']}", end="")
    return chapter, shown


def iter_senders(c):
    for node in c.machines:
        runtime = c.world.components[f"runtime/{node}"]
        pods = [one.pod for one in runtime.containers.values() if one.status.state == RUNNING]
        own = [pod for pod in pods if pod.startswith("default/")]
        if own and not runtime.stopped:
            yield Client(node, own[0])


def list_failures(c):
    address = c.moment().get("Service", "web", "default")["spec"]["clusterIP"]
    requests = ("resolve", ("web",)), ("connect", (address, 80, "TCP"))
    probes = [Probe(sender, *request) for sender in iter_senders(c) for request in requests]
    results = send_probes(fork_frozen(c), probes * ATTEMPTS)
    failed = {one.probe.program for one in results if one.has_failed}
    failures = {"lookup" if program == "resolve" else "connection" for program in failed}
    if c.terminal(f"kubectl create configmap probe-{len(c.trace)}").status:
        failures.add("write")
    return failures


def observe(c):
    """Return what fails now, and what of that lasts."""
    twin = fork_disposable(c)
    twin.terminal("stop_load")
    if not (now := list_failures(twin)):
        return now, now
    twin.run(90, quick=True)
    return now, now & list_failures(twin)


def says(words, text):
    return bool(re.search(words, text, re.IGNORECASE))


@pytest.mark.parametrize(
    "name",
    mark_others(
        sorted(SHUFFLED[:100]),
        "sweep",
        ["manager-power-power-load"],
    ),
)
def test_an_ending_says_what_still_fails_after_a_repair(name):
    first, second, repaired, load = CASES[name]
    _, last_repair, words = FAULTS[second if repaired == first else first]
    c = inject(first).fork()
    play(c, FAULTS[second][0])
    if load == "load":
        c.load.start("http://web/", rps=20)
        c.run(15)
    chapter, shown = play(c, FAULTS[repaired][1])
    text, (failing, lasting) = shown["text"], observe(c)
    assert not list(check_length(c, chapter, shown["why"]))
    for failure in sorted(lasting):
        assert says(SYMPTOMS[failure], text), f"a {failure} fails: {text}"
        assert says(words, text), f"the remaining fault is not named: {text}"
    for symptom in set(SYMPTOMS.values()) - {SYMPTOMS[one] for one in failing}:
        assert not says(symptom, text), f"that works: {text}"
    pods = c.moment().list("Pod")
    is_whole = all(is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in pods)
    if is_whole and not failing:
        assert not says(f"because [^.]*{words}", text), f"that fault is harmless: {text}"

    _, shown = play(c, last_repair)
    failing, lasting = observe(c)
    assert not lasting
    if not failing:
        assert "tone" not in shown, shown["text"]
        assert not says("|".join(SYMPTOMS.values()), shown["text"]), shown["text"]
