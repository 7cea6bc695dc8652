"""The numbers and names in a story's chapters are those of the API before and after it."""

import re
from datetime import datetime, timedelta
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.explain.endings.wording import list_details
from kubelab.views.core.controls.pauses import TYPING_SECONDS
from tests.support.page import Page
from tests.views.browser import cast
from tests.views.laws.claims import SEEDS, Claims, Screen

TYPING = timedelta(seconds=TYPING_SECONDS)


def read_homes(cluster):
    pods = cluster.moment().list("Pod", "default")
    return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in pods}


def measure_time(start, objects):
    """Return the seconds until the last condition of some objects changed."""
    last = max(row["lastTransitionTime"] for one in objects for row in one["status"]["conditions"])
    elapsed = datetime.fromisoformat(last.replace("Z", "+00:00")) - start
    # The API cuts off fractions of a second, and a sentence rounds them.
    return pytest.approx(elapsed.total_seconds() + 0.5, abs=1)


def tell(cluster, command):
    """Step through a command's story, and return its text."""
    page = Page(views.architecture(cluster, by="chapter"))
    page.ask("type", kind="feed", text=command)
    chapters = page.live.view.end().chapters
    texts = [f"{chapter.title.rstrip('.')}. {chapter.why}" for chapter in chapters]
    return "\n".join([*texts, *list_details(chapters[-1].ending)])


def check_nodes(shown, true):
    assert shown == f"{len(true)} nodes" or set(re.findall(r"node-\d+", shown)) == true


def check_pods(claims, text, old, new):
    added, removed = new.keys() - old.keys(), old.keys() - new.keys()
    for verb, pods in (
        ("creates", added),
        ("(?:spreads|assigns)", added),
        ("reports?", added),
        ("adds", added),
        ("deletes?", removed),
        ("removes?", removed),
    ):
        for noun in ("pod", "endpoint"):
            counts = re.findall(rf"{verb} (\d+) (?:\w+ )?{noun}", text)
            assert not claims.each(verb, counts) or sum(map(int, counts)) == len(pods), text
    changed = added | removed
    homes = {(old | new)[pod] for pod in changed}
    for (nodes,) in claims.find(text, r"scheduler .* of web (?:across|to) ([^.]+)"):
        check_nodes(nodes, homes)
    for nodes, count in claims.find(text, "kubelets? on ([^.]+) (?:report|remove)s? #"):
        if count == len(changed):
            check_nodes(nodes, homes)
    for count, names in claims.find(text, "# ready endpoint[^.]+. Pods? (web-[^.]+)"):
        named = re.findall(r"web-[\w-]+", names)
        more = sum(rest for (rest,) in claims.find(names, "# more"))
        assert set(named) <= changed and len(named) + more == count, text


@pytest.mark.parametrize("seed", SEEDS)
def test_chapters_count_the_pods_that_came_and_went(seed):
    chance, cluster = Random(seed), Cluster(nodes=4, dns=False, seed=seed)
    cluster.kubectl("create service clusterip web --tcp=80")
    cluster.settle()
    commands = [
        f"create deployment web --image=nginx:1.27 --replicas={chance.randint(2, 4)}",
        f"scale deployment web --replicas={chance.randint(8, 10)}",
        f"scale deployment web --replicas={chance.randint(2, 3)}",
        "delete deployment web",
    ]
    with Claims(seed) as claims:
        for command in commands:
            old, start = read_homes(cluster), cluster.now + TYPING
            text, new = tell(cluster, f"kubectl {command}"), read_homes(cluster)
            check_pods(claims, text, old, new)
            claims.check(text, "wants # and has #", len(new), len(old))
            claims.check(text, "has # pods instead of #", len(new), len(old))
            claims.check(text, r"scales? \w+ \S+ (?:up |down )?to #", len(new))
            claims.check(text, "(up|down) to", "up" if len(new) > len(old) else "down")
            claims.check(text, "wants # replicas", len(new))
            claims.check(text, "with # Ready pods", len(new))
            claims.check(text, "along with its # pods", len(old))
            for (seconds,) in claims.find(text, "(?:after|took) # s"):
                assert seconds == measure_time(start, cluster.list("Pod", "default")), text


@pytest.mark.parametrize("seed", SEEDS)
def test_a_rollout_names_its_true_limits(seed):
    chance, cluster = Random(seed), Cluster(nodes=2, dns=False, seed=seed)
    size, (surge, unavailable) = chance.randint(4, 5), chance.sample([1, 2], 2)
    web = cast.deployment("web", size)
    web["spec"]["strategy"] = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}
    cluster.apply(web)
    cluster.settle()
    text = tell(cluster, "kubectl set image deployment web main=kubelab/http:2")
    with Claims(seed) as claims:
        claims.check(text, "maxUnavailable is #, maxSurge is #", unavailable, surge)
        claims.check(text, "# must be available", size - unavailable)
        claims.check(text, "the minimum is #", size - unavailable)
        claims.check(text, "up to # pods in total", size + surge)
        claims.check(text, "now runs @ in # pods", "kubelab/http:2", size)
        for verb in ("creates", "deletes"):
            counts = claims.find(text, f"{verb} # [a-z ]*pod")
            assert sum(count for (count,) in counts) == size, text


@pytest.mark.parametrize("seed", SEEDS)
def test_chapters_repeat_the_times_and_values_that_were_asked_for(seed):
    cluster = Cluster(nodes=1, dns=False, seed=seed)
    sleep, code, grace, old, new = Random(seed).sample(range(10, 60), 5)
    cluster.kubectl(f"create configmap settings --from-literal=size={old}")
    cluster.apply(cast.client())
    cluster.settle()
    with Claims(seed) as claims:
        program = f"sh -c 'sleep {sleep}; exit {code}'"
        text = tell(cluster, f"kubectl run once --image=busybox --restart=Never -- {program}")
        claims.check(text, "waits # s", sleep)
        claims.check(text, "with code #", code)
        text = tell(cluster, f"kubectl delete pod client --grace-period={grace} --wait=false")
        for pattern in ("grace period of # s", "waits # s for the grace", "gone after # s"):
            claims.check(text, pattern, grace)
        text = tell(cluster, f"""kubectl patch cm settings -p '{{"data": {{"size": "{new}"}}}}'""")
        claims.check(text, "size=#", new)
        claims.check(Screen(views.architecture(cluster)).text, "size: # → #", old, new)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_power_cut_is_told_with_its_true_losses_and_times(seed):
    chance, cluster = Random(seed), Cluster(nodes=2, dns=False, seed=seed)
    web, patience = cast.deployment("web", chance.randint(3, 5)), chance.randint(20, 40)
    toleration = {"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": patience}
    web["spec"]["template"]["spec"]["tolerations"] = [toleration]
    cluster.settle()
    cluster.apply([web, cast.service("web")])
    cluster.settle()
    homes, start = list(read_homes(cluster).values()), cluster.now + TYPING
    text, lost = tell(cluster, "stop_node node-2"), homes.count("node-2")
    noticed = measure_time(start, [cluster.get("Node", "node-2")])
    recovered = measure_time(start, cluster.list("Pod", "default"))
    with Claims(seed) as claims:
        for verb in ("marks", "evicts", "creates", "removes", "adds", "lost", "got"):
            claims.check(text, f"{verb} # ", lost)
        claims.check(text, "wants # and has #", len(homes), len(homes) - lost)
        claims.check(text, "back to # pods", len(homes))
        claims.check(text, "waits # s for the pod", patience)
        claims.check(text, "waits # s for a heartbeat", noticed)
        claims.check(text, "For # s, Service web still", noticed)
        for minutes, seconds in claims.find(text, "(?:# min )?# s after the power cut"):
            assert 60 * (minutes or 0) + seconds == recovered
