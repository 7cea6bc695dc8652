"""Pod-level resources in templates and in a resize, with the values of Kubernetes 1.37's source."""

import pytest

from tests.support.boots import fork_settled

PODS = "/api/v1/namespaces/default/pods"
STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}
SIZE = {"requests": {"cpu": "200m", "memory": "64Mi"}, "limits": {"cpu": "1", "memory": "128Mi"}}


def pod(name, resources, **container):
    spec = {"resources": resources, "containers": [{"name": "c", "image": "nginx", **container}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def resize(c, resources, name="a"):
    body = {"spec": {"resources": resources}}
    answer = c.request("PATCH", f"{PODS}/{name}/resize", body, STRATEGIC)
    c.run(3)
    return answer


@pytest.fixture(scope="module")
def running():
    c = fork_settled(nodes=1)
    policy = [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]
    c.apply([pod("a", SIZE), pod("restarts", SIZE, resizePolicy=policy)])
    c.apply(pod("big", {"requests": {"cpu": "2"}}))
    c.settle()
    return c


@pytest.mark.parametrize("resources", [{}, {"limits": {"cpu": "500m", "memory": "1Gi"}}])
def test_a_template_needs_no_pod_level_request(resources):
    c = fork_settled(nodes=1)
    labels = {"app": "web"}
    spec = pod("", resources)["spec"]
    spec["containers"] = [
        {"name": "c", "image": "nginx", "resources": {"requests": {"cpu": "100m"}}}
    ]
    template = {"metadata": {"labels": labels}, "spec": spec}
    c.apply(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "web"},
            "spec": {"selector": {"matchLabels": labels}, "template": template},
        }
    )
    assert c.run_until("deployment/web condition=Available")


def test_a_resize_reaches_the_status_and_the_container(running):
    c = running.fork()
    larger = {"requests": {"cpu": "400m"}, "limits": {"cpu": "2", "memory": "256Mi"}}
    assert resize(c, larger).status == 200
    status = c.get("Pod", "a")["status"]
    assert status["allocatedResources"] == {"cpu": "400m", "memory": "64Mi"}
    assert status["resources"]["limits"] == larger["limits"]
    assert status["containerStatuses"][0]["restartCount"] == 0
    assert "200000 100000" in str(c.kubectl("exec a -- cat /sys/fs/cgroup/cpu.max"))
    containers = c.world.components["runtime/node-1"].containers.values()
    limits = [one.config.pod_memory_limit_bytes for one in containers if one.pod == "default/a"]
    assert limits == [256 * 2**20]
    reasons = [one["reason"] for one in c.list("Event", "default") if "Resize" in one["reason"]]
    assert reasons == ["ResizeStarted", "ResizeCompleted"]


def test_a_container_restarts_only_for_the_inherited_limit_that_its_policy_names(running):
    c, counts = running.fork(), []
    for limits in ({"cpu": "2"}, {"memory": "256Mi"}):
        resize(c, {"limits": limits}, "restarts")
        counts.append(c.get("Pod", "restarts")["status"]["containerStatuses"][0]["restartCount"])
    assert counts == [0, 1]


def test_a_resize_waits_for_room(running):
    c = running.fork()
    resize(c, {"requests": {"cpu": "3"}, "limits": {"cpu": "3"}})
    status = c.get("Pod", "a")["status"]
    assert status["allocatedResources"]["cpu"] == "200m"
    assert "Deferred" in [one.get("reason") for one in status["conditions"]]
    c.delete("Pod", "big")
    c.run(40)
    assert c.get("Pod", "a")["status"]["allocatedResources"]["cpu"] == "3"


def test_a_pod_that_shrinks_makes_room_for_a_pending_one(running):
    c = running.fork()
    c.apply(pod("waiting", {"requests": {"cpu": "2"}}))
    c.run(10)
    assert c.get("Pod", "waiting")["status"]["phase"] == "Pending"
    resize(c, {"requests": {"cpu": "1"}}, "big")
    assert c.run_until("pod/waiting condition=Ready", timeout=20)


@pytest.mark.parametrize(
    ("resources", "text"),
    [
        (
            {"limits": {"cpu": None}},
            "spec.resources.limits: Forbidden: pod-level resource limits cannot be removed",
        ),
        (
            {"limits": {"hugepages-2Mi": "2Mi"}},
            "only cpu and memory resources are mutable at pod-level",
        ),
        ({"requests": SIZE["limits"]}, "Pod QOS Class may not change as a result of resizing"),
        ({"requests": {"cpu": "5"}, "limits": {"cpu": "5"}}, "requested: 5000, allocatable: 4000"),
    ],
)
def test_a_resize_is_refused(running, resources, text):
    assert text in resize(running.fork(), resources).message


def test_a_resize_that_omits_the_field_keeps_it(running):
    assert resize(running.fork(), None).body["spec"]["resources"] == SIZE
