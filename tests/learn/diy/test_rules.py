"""Mistakes that need particular data or timing are caught, with the hint for their rule."""

from importlib import import_module

import pytest

from kubelab import diy
from kubelab.learn.diy.labs.endpoints.hints import EVERY_POD
from tests.learn.diy.sweep import MAX_STORY_STEPS, mutate
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# For each lab and mistake: the stage that catches it, the name of its hint, and its edits.
MISTAKES = {
    "replicaset": {
        "stops counting after a release": (
            3,
            "RELEASE",
            ("self.release_pod(pod)", "self.release_pod(pod)\n                break"),
        ),
        "deletes instead of releasing": (3, "RELEASE", ("self.release_pod(", "self.delete_pod(")),
        "ignores matchExpressions": (
            3,
            "SELECTOR",
            ('["selector"]', '["selector"]["matchLabels"]'),
        ),
        "shares its expectations": (
            4,
            "SEPARATE",
            ("seen = ", "self.expected = {uid: self.expected.get(uid, {})}\n        seen = "),
        ),
        "deletes the last updated pod": (
            4,
            "STALE_DELETION",
            ('pod: pod["metadata"]["name"]', 'pod: int(pod["metadata"]["resourceVersion"])'),
        ),
        "deletes a terminating pod": (
            1,
            "TERMINATING",
            ('members[replicaset["spec"]["replicas"] :]', "pods[: max(0, -missing)]"),
        ),
        "selects by the template's labels": (
            3,
            "SELECTOR",
            (
                'replicaset["spec"]["selector"]',
                'replicaset["spec"]["template"]["metadata"]["labels"]',
            ),
        ),
        "stops at the first foreign pod": (
            3,
            "FOREIGN",
            (
                "            if is_mine and is_selected:",
                "            if owner and not is_mine:\n"
                "                break\n"
                "            if is_mine and is_selected:",
            ),
        ),
    },
    "scheduler": {
        "counts one container": (
            1,
            "CONTAINERS",
            (
                "get_requests(pod)",
                'get_requests({**pod, "spec": {"containers": pod["spec"]["containers"][:1]}})',
            ),
        ),
        "matches tolerations by key": (
            2,
            "TOLERATION",
            ("diy.tolerates(toleration, taint)", 'toleration.get("key") == taint["key"]'),
        ),
        "returns at a preference": (
            2,
            "TAINTS",
            (
                "is_tolerated = ",
                'if taint["effect"] == "PreferNoSchedule":\n            break\n'
                "        is_tolerated = ",
            ),
        ),
        "reads one toleration": (2, "TOLERATION", ("in tolerations)", "in tolerations[:1])")),
        "forgets an updated pod": (3, "ASSUME", ("if new is None:", "if old:")),
        "uses the capacity": (
            4,
            "ROOM",
            (
                "allocatable(node)",
                'allocatable({**node, "status": {"allocatable": node["status"]["capacity"]}})',
            ),
        ),
        "pairs taints with tolerations by position": (
            2,
            "TAINTS",
            (
                'for taint in node["spec"].get("taints", []):',
                'for i, taint in enumerate(node["spec"].get("taints", [])):',
            ),
            ("for toleration in tolerations)", "for toleration in tolerations[i : i + 1])"),
        ),
    },
    "kubelet": {
        "reads the first exit code": (
            1,
            "FAILED",
            (
                '["exitCode"] for container in containers',
                '["exitCode"] for container in containers[:1]',
            ),
        ),
        "counts failures by name": (
            3,
            "THRESHOLD",
            ("self.failures[key]", 'self.failures[container["name"], kind]'),
            ("failures.get(key,", 'failures.get((container["name"], kind),'),
        ),
        "uses one threshold": (
            3,
            "THRESHOLD",
            ('["spec"][kind]', '["spec"].get("livenessProbe", container["spec"][kind])'),
        ),
        "trusts the first probe": (
            4,
            "RESTART",
            (
                "if success or self",
                'if success or (key not in self.results and kind[0] == "r") or self',
            ),
        ),
        "trusts another container's status": (
            4,
            "RESTART",
            (
                'status["ready"] and status["containerID"].endswith(',
                'any(row["ready"] for row in pod["status"]["containerStatuses"]) '
                'and status.get("containerID", "").endswith(',
            ),
        ),
        "has no backoff for inherited pods": (
            4,
            "BACKOFF",
            ('"waiting":\n', '"waiting":\n                self.has_started = True\n'),
            ("and is_due", 'and (is_due or not hasattr(self, "has_started"))'),
        ),
        "clears all failure counts when it stops a container": (
            3,
            "THRESHOLD",
            (
                "                self.stop_container(container)",
                "                self.stop_container(container)\n"
                "                self.failures.clear()",
            ),
        ),
    },
    "endpoints": {
        "stops at a finished pod": (
            1,
            "EVERY_POD",
            (
                "            if selects(service, pod) and is_reachable(pod):",
                "            if selects(service, pod) and not is_reachable(pod):\n"
                "                break\n"
                "            if selects(service, pod):",
            ),
        ),
        "matches part of a condition's type": (
            2,
            "READY",
            ('item["type"] == "Ready"', '"Ready" in item["type"]'),
        ),
        "remembers a selector": (
            1,
            "NEW_SELECTOR",
            (
                "endpoints = []",
                "endpoints, service = [], "
                'vars(self).setdefault(service["metadata"]["uid"], service)',
            ),
        ),
        "overlooks a new address": (
            4,
            "AFFECTED",
            (
                "versions = [",
                'if old and new and "podIP" not in old["status"] and not is_ready(new):\n'
                "            return []\n        versions = [",
            ),
        ),
        "compares label values without their keys": (
            1,
            "SELECTOR",
            (
                'diy.matches(service["spec"]["selector"], pod)',
                'set(service["spec"]["selector"].values()) <= '
                'set(pod["metadata"].get("labels", {}).values())',
            ),
        ),
        "carries terminating over to later pods": (
            3,
            "TERMINATING",
            ("        endpoints = []", "        endpoints, terminating = [], False"),
            ('terminating = "del', 'terminating = terminating or "del'),
        ),
    },
    "node": {
        "reads one toleration": (
            3,
            "TOLERATION",
            ('.get("tolerations", [])', '.get("tolerations", [])[:1]'),
        ),
        "waits too long": (3, "TOLERATION", ("age >= ", "age >= 1.5 * ")),
        "evicts for any taint": (
            3,
            "OWN_NODE",
            (
                '!= "NoExecute"',
                '== "PreferNoSchedule" or '
                '"node." in taint["key"] and taint["effect"] != "NoExecute"',
            ),
        ),
        "has a grace period of 35 s": (1, "GRACE", ("SECONDS = 40", "SECONDS = 35")),
        "counts deleted nodes": (4, "RECOVERY", ("== len(nodes)", "== len(self.heartbeats)")),
        "counts Leases instead of nodes": (4, "OUTAGE", ("== len(nodes)", "== len(leases)")),
        "remembers evicted pods by name": (
            3,
            "NAMESAKE",
            ("self.heartbeats = {}", "self.heartbeats, self.evicted = {}, set()"),
            (
                "                    self.evict(pod)",
                '                    if pod["metadata"]["name"] not in self.evicted:\n'
                "                        self.evict(pod)\n"
                '                    self.evicted.add(pod["metadata"]["name"])',
            ),
        ),
        "does not taint a node that has some NoExecute taint": (
            2,
            "TAINT",
            (
                "                self.add_taint(node)",
                '                if not any(t["effect"] == "NoExecute" for t in '
                'node["spec"].get("taints", [])):\n'
                "                    self.add_taint(node)",
            ),
        ),
        "ignores nodes without pods": (
            1,
            "DETECT",
            (
                "        for node in nodes:\n",
                "        for node in nodes:\n"
                '            if not any(p["spec"]["nodeName"] == node["metadata"]["name"] for'
                " p in pods):\n"
                "                continue\n",
            ),
        ),
    },
    "proxy": {
        "uses the last address": (1, "FIRST_ADDRESS", ("'addresses'][0]", "'addresses'][-1]")),
        "uses serving endpoints": (3, "READY", ('["ready"]', '.get("serving", True)')),
        "rejects in a second step": (
            4,
            "ATOMIC",
            (
                "iptables.restore(rules)",
                'iptables.restore([r for r in rules if "to" in r]); iptables.restore(rules)',
            ),
        ),
        "caches a Service's rules until its slices change": (
            3,
            "STALE",
            (
                "rules += build_rules(service, slices[key])",
                'cache = self.__dict__.setdefault("cache", {})\n'
                "                if key not in cache or cache[key][0] != slices[key]:\n"
                "                    cache[key] = (slices[key], build_rules(service, "
                "slices[key]))\n"
                "                rules += cache[key][1]",
            ),
        ),
    },
    "dns": {
        "remembers an alias's target": (
            4,
            "ALIAS",
            (
                'service["spec"]["externalName"]}',
                'vars(self).setdefault(key, service["spec"]["externalName"])}',
            ),
        ),
        "strips characters": (1, "CLUSTER_IP", ("removesuffix(", "rstrip(")),
        "removes the suffix anywhere": (2, "SHAPE", ("removesuffix(SUFFIX)", "split(SUFFIX)[0]")),
        "uses serving endpoints": (3, "NO_ENDPOINTS", ('["ready"]', '.get("serving", True)')),
        "denies a name whose first slice is empty": (
            3,
            "HEADLESS",
            (
                "    return [\n",
                '    if not slices or not slices[0]["endpoints"]:\n'
                "        return []\n"
                "    return [\n",
            ),
        ),
    },
    "store": {
        "groups changes by key": (
            3,
            "ORDER",
            (
                "self.history_after(after)",
                'sorted(self.history_after(after), key=lambda c: c["key"])',
            ),
        ),
        "accepts a later revision": (
            2,
            "EXPECTED",
            ("current != revision", "current > revision or (revision and not current)"),
        ),
        "limits its history": (
            3,
            "HISTORY",
            ("self.history.append(record)", "self.history = [*self.history[-99:], record]"),
        ),
    },
    "apiserver": {
        "gives up after two conflicts": (
            3,
            "RETRY",
            ("while True:", "for attempt in range(2):"),
            ("!= 409:", "!= 409 or attempt == 1:"),
        ),
        "gives up after twenty conflicts": (
            3,
            "RETRY",
            ("while True:", "for attempt in range(20):"),
            ("!= 409:", "!= 409 or attempt == 19:"),
        ),
        "misreports a vanished object": (
            3,
            "NOT_FOUND",
            ("== 404:\n                return 404", "== 404:\n                return 409"),
        ),
        "sorts a list by name": (
            1,
            "READ",
            (
                "store.list(prefix)",
                'sorted(store.list(prefix), key=lambda r: r["key"].split("/")[-1])',
            ),
        ),
    },
    "raft": {
        "sends only its newest entry": (
            3,
            "SEND_ENTRIES",
            ("self.log[previous:]", "self.log[previous:][-1:]"),
        ),
        "votes without resetting its timer": (
            1,
            "VOTE_TIMER",
            ("= sender\n            self.reset_election_timer()", "= sender"),
        ),
        "has a short timeout": (2, "TIMEOUT", ("1 + self.random()", "0.5 + self.random()")),
        "has a fixed timeout": (2, "SPLIT_VOTE", ("1 + self.random()", "1.5")),
        "waits for every member": (3, "COMMIT", ("stored[self.majority - 1]", "stored[-1]")),
        "lowers its commit index": (3, "KEEP_COMMIT", ("max(self.commit_index,", "max(0,")),
        "lowers a match index": (4, "LATE_REPLY", ("max(self.match_index[sender],", "max(0,")),
        "takes its own length as the match": (
            3,
            "MATCH_INDEX",
            ('[sender], message["index"])', "[sender], len(self.log))"),
        ),
        "confirms its whole log": (
            4,
            "REPLY_INDEX",
            ("True, index=index", "True, index=len(self.log)"),
        ),
        "reads beyond its log": (
            3,
            "INDEXES",
            (
                "index > len(self.log) or self.term_at(index) != message",
                "self.term_at(index) != message",
            ),
        ),
        "keeps its match indexes": (
            4,
            "MATCH_INDEX",
            (
                "dict.fromkeys(self.peers, 0)",
                'getattr(self, "match_index", dict.fromkeys(self.peers, 0))',
            ),
        ),
        "stores entries with the message's term": (
            3,
            "COPY",
            ("= [entry]", '= [{**entry, "term": message["term"]}]'),
        ),
        "drops uncommitted entries when it steps down": (
            4,
            "KEEP_ENTRIES",
            (
                "                self.reset_election_timer()\n            self.term",
                "                self.reset_election_timer()\n"
                "                del self.log[self.commit_index :]\n"
                "            self.term",
            ),
        ),
        "checks the previous entry only if there are entries": (
            4,
            "CONSISTENCY",
            (
                'or self.term_at(index) != message["prev_term"]',
                'or (message["entries"] and self.term_at(index) != message["prev_term"])',
            ),
        ),
    },
}


@pytest.mark.parametrize(
    ("lab", "name"),
    mark_others([(lab, name) for lab in MISTAKES for name in MISTAKES[lab]], "sweep", keep=2),
)
def test_the_hint_states_the_broken_rule(lab, name):
    stage, rule, *edits = MISTAKES[lab][name]
    result = diy.test(mutate(lab, *edits), stage=stage)
    assert result.hint.endswith(
        getattr(import_module(f"kubelab.learn.diy.labs.{lab}.hints"), rule)
    ), result
    assert 1 <= len(result.story) <= MAX_STORY_STEPS, result


def test_a_pod_that_another_displaces_is_not_blamed_on_the_selector():
    one_per_node = 'return list({e["pod"]["spec"]["nodeName"]: e for e in endpoints}.values())'
    result = diy.test(mutate("endpoints", ("return endpoints", one_per_node)), stage=1)
    assert (result.hint, result.story) == (EVERY_POD, ()), result
