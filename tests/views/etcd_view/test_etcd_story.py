"""The etcd tab opens on a story's objects, marks them, and shows their changes as YAML."""

import json
from functools import cache

import pytest
import yaml

from kubelab import Cluster, views
from kubelab.explain.readers.stored_fields import diff_fields, flatten_value
from kubelab.views.etcd_view.fields import MAX_FIELDS, Version, describe_fields
from kubelab.views.etcd_view.yaml_diff import fit_diff
from tests.support.page import Page
from tests.views.etcd_view.test_etcd import audit_of, standalone
from tests.views.laws.claims import Screen
from tests.views.scheduler_view.test_scheduler import drawn_text
from tests.views.truth import find_problems

WIDGETS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""


@cache
def build_scene():
    cluster = Cluster(nodes=1)
    cluster.apply(WIDGETS)
    cluster.kubectl("create deployment web --image=nginx:1.27")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("create configmap a --from-literal='file=one\ntwo\nthree'")
    cluster.settle()
    cluster.apply(
        {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"}, "size": 1}
    )
    cluster.run(5)
    return cluster


def play(command):
    bench = build_scene().fork().show().select("tab", "etcd")
    Page(bench).ask("type", kind="feed", text=f"kubectl {command}")
    return bench.end()


def read_fields(bench):
    return " ".join(drawn_text(bench, "field/").split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "marks", "diff"),
    [
        (
            "set image deployment/web nginx=nginx:1.28",
            [
                "Deployment changed",
                "ReplicaSet new",
                "Pod new",
                "EndpointSlice changed",
                "ReplicaSet changed",
                "Pod gone",
            ],
            "− image: nginx:1.27 + image: nginx:1.28",
        ),
        ("label node node-1 disk=ssd", ["Node changed"], "+ disk: ssd"),
        ("delete configmap a", ["ConfigMap gone"], "− file: | − one − two − three"),
        (
            r"""patch configmap a -p '{"data": {"file": "one\n2\nthree"}}'""",
            ["ConfigMap changed"],
            "file: | − two + 2",
        ),
        (
            """patch widget w --type=merge -p '{"size": 2}'""",
            ["Widget changed"],
            "− size: 1 + size: 2",
        ),
        ("create configmap a", ["ConfigMap refused"], "file: | one two three"),
    ],
)
def test_the_last_picture_sums_up_the_story(command, marks, diff, check_picture):
    view = play(command).innermost
    assert [f"{row['kind']} {row['mark']}" for row in view.frame["rows"]] == marks
    assert read_fields(view) == diff
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    check_picture(view)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "name", "key", "text"),
    [
        ("Deployment", "default/web", "deployments/default/web", "− replicas: 1 + replicas: 2"),
        ("Service", "default/web", "services/specs/default/web", "port: 80"),
        ("Widget", "default/w", "example.com/widgets/default/w", "size: 1"),
    ],
)
def test_an_object_leads_to_its_key(kind, name, key, text):
    bench = play("scale deployment web --replicas=2").select("tab", "map")
    bench.select(kind, name).select("tab", "etcd")
    assert bench.picture().piece("title").name == f"/registry/{key}"
    assert text in read_fields(bench)


def is_part_of(part, whole):
    if isinstance(part, dict):
        return all(name in whole and is_part_of(part[name], whole[name]) for name in part)
    if isinstance(part, list):
        return all(any(is_part_of(item, other) for other in whole) for item in part)
    return part == (whole if isinstance(whole, str) else str(whole).lower())


@pytest.mark.slow
def test_the_lines_of_every_kind_are_its_yaml_with_whole_names():
    records = build_scene().moment().keys("/registry/")
    for kv in {one.key.split(b"/")[2]: one for one in records if flatten_value(one)}.values():
        changes = [one for one in diff_fields(None, kv) if "\n" not in one.new]
        for start in range(0, len(changes), MAX_FIELDS):
            fields = describe_fields("", Version(None, 0), Version(kv, 1), changes[start:])
            text = "\n".join(line.text for line in fit_diff(fields, 9999, 999)[0])
            assert is_part_of(yaml.load(text, yaml.BaseLoader), kv.value), text
            for field in fields:
                lines = [line.text for line in fit_diff([field], 36, 8)[0]]
                assert len(lines) <= 8 and max(map(len, lines)) <= 36, lines
                assert field["levels"][-1]["text"] in "".join(map(str.strip, lines))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("revision", "events"),
    [("1", "3 events: red, green, blue"), ("3", "2 events: green, blue"), ("", "1 event: blue")],
)
def test_every_event_of_a_watch_is_drawn(revision, events, check_picture):
    view = views.etcd(standalone()).use("put").use("put")
    view.use("watch", {"revision": revision}).use("put")
    assert drawn_text(view, "watcher/") == f"Your watch · {events}"
    arrows = [one for one in view.picture().pieces if one.ends or one.key.startswith("wakes/")]
    assert len(arrows) == int(events[0]) and audit_of(view) == []
    check_picture(view)


@pytest.mark.slow
def test_a_refused_request_shows_no_older_write(check_picture):
    view = play("create configmap b --as=alice").innermost
    assert "refused" in drawn_text(view, "verdict") and not read_fields(view)
    check_picture(view)


@pytest.mark.slow
@pytest.mark.parametrize("spec", [{"containers": 3}, {"containers": [3]}, {"tolerations": "a"}])
def test_a_value_of_the_wrong_type_reaches_no_component(spec):
    cluster = build_scene().fork()
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "odd", "namespace": "default"}}
    pod["spec"] = {"schedulerName": "default-scheduler", **spec}
    cluster.terminal(f"etcdctl put /registry/pods/default/odd '{json.dumps(pod)}'")
    assert "odd" in drawn_text(views.etcd(cluster).end(), "key/")
    with pytest.raises(Exception, match="InternalError"):
        cluster.kubectl("get pods")


def test_a_stored_binding_without_a_role_grants_nothing():
    cluster = build_scene().fork()
    binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "RoleBinding",
        "metadata": {"name": "odd", "namespace": "default"},
        "subjects": [{"kind": "User", "name": "alice"}],
    }
    cluster.terminal(f"etcdctl put /registry/rolebindings/default/odd '{json.dumps(binding)}'")
    assert "odd" in str(cluster.kubectl("get rolebindings"))
    with pytest.raises(Exception, match="Forbidden"):
        cluster.kubectl("get pods --as=alice")


def list_pills(view):
    return [one for one in view.picture().pieces if one.kind == "write"]


@pytest.mark.slow
def test_every_pod_is_created_bound_and_ready_and_a_click_reads_a_write(check_picture):
    view = play("scale deployment web --replicas=4").innermost
    pills = [one for one in list_pills(view) if "/pods/" in one.name]
    assert [one.label.partition(": ")[2] for one in pills] == 3 * [
        "create by ReplicaSet controller, no node",
        "update by Scheduler, node-1",
        "update by Kubelets, Ready",
    ]
    cursor, pod = view.cursor, pills[4].name.rpartition("/")[2]
    view.select("write", pills[4].name)
    assert view.cursor == cursor and view.desk.clicked == ("Pod", f"default/{pod}")
    assert f"The scheduler binds Pod {pod}" in Screen(view).sentence
    assert drawn_text(view, "watcher/") == "kubelet on node-1"
    whole = drawn_text(view.select("fold", "whole value"), "value/")
    assert "+   nodeName: node-1" in whole and "phase: Pending" in whole and "kind: Pod" in whole
    check_picture(view)
    assert not view.back().frame["is_clicked"] and list_pills(view)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("compares", "ending", "loser"),
    [
        (True, "alice won the race for /demo/color, and bob lost. Both wrote on", "× bob"),
        (False, "bob overwrote alice in /demo/color. Neither write had a condition", "bob"),
    ],
)
def test_a_race_ends_with_its_winner_and_the_next_action_leaves_it(
    compares, ending, loser, check_picture
):
    bench = build_scene().fork().show().select("tab", "etcd")
    view = bench.use("race", {"compares": compares}).end().innermost
    assert ending in Screen(view).sentence and drawn_text(view, "write/") == f"alice {loser}"
    check_picture(view)
    Page(bench).ask("type", kind="feed", text="kubectl expose deploy web --name=b --port=81")
    assert (
        "You create Service b. The API server also reserves its address 10."
        in Screen(view).sentence
    )
    assert "port 81" in drawn_text(view, "write/")


def test_a_stopped_client_is_named_only_for_a_write_that_it_misses():
    cluster = build_scene().fork()
    cluster.faults.stop("scheduler")
    cluster.kubectl("run lone --image=nginx")
    view = views.etcd(cluster, by="decision").run(0.01)
    assert drawn_text(view, "title").endswith("/lone")
    assert drawn_text(view, "watcher") == "Missed by scheduler: stopped"
    cluster.kubectl("create configmap b")
    assert "scheduler" not in drawn_text(view.run(1))
    assert not any("scheduler" in one.label for one in view.picture().pieces)


@pytest.mark.slow
def test_a_stuck_story_ends_with_its_cause():
    bench = play("create quota small --hard=pods=2")
    Page(bench).ask("type", kind="feed", text="kubectl scale deployment web --replicas=3")
    assert "quota" in Screen(bench.end().innermost).sentence.lower()


@pytest.mark.slow
def test_the_writes_from_before_the_story_can_be_reached():
    view = play("label configmap a tier=x").innermost
    assert drawn_text(view, "write/") == "1 value tier=x"
    view = play("scale deployment web --replicas=2").innermost
    view.select("Deployment", "default/web").select("fold", "key history").select("page", "0")
    (record,) = view.cluster.moment().keys("/registry/deployments/default/web")
    assert view.frame["history"]["total"] == record.version
    assert list_pills(view)[0].label.endswith("create by You, replicas: 1")


@pytest.mark.slow
def test_the_whole_value_names_the_resource_version_that_the_api_server_reports(check_picture):
    view = play("scale deployment web --replicas=2").innermost
    view.select("ConfigMap", "default/a").select("fold", "whole value")
    version = view.cluster.get("ConfigMap", "a")["metadata"]["resourceVersion"]
    assert f"{view.cluster.revision} · resourceVersion {version}," in drawn_text(view, "title")
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    check_picture(view)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["secret generic", "configmap"])
def test_only_a_secret_explains_its_encoding(kind, check_picture):
    view = play(f"create {kind} db --from-literal=password=x").innermost
    assert ("base64, not encrypted" in drawn_text(view)) == (kind != "configmap")
    check_picture(view)


def test_the_prefixes_count_every_key_once_and_lead_to_their_keys():
    cluster = build_scene().fork()
    cluster.terminal("etcdctl put /demo/a 1; etcdctl put /demo/b/c 2; etcdctl put plain 3")
    view = views.etcd(cluster).use("all-keys")
    counts = {one["name"]: one["count"]["value"] for one in view.frame["contents"]["prefixes"]}
    assert sum(counts.values()) == len(cluster.moment().keys(""))
    assert (counts["/demo/"], counts["plain"]) == (2, 1)
    assert counts["/registry/pods/"] == len(cluster.moment().list("Pod"))
    assert list(find_problems(cluster, view.picture(), view.cursor.event)) == []
    rows = view.select("folder", "/registry/deployments/").frame["rows"]
    assert {"default/web", "kube-system/coredns"} <= {row["object"] for row in rows}


@pytest.mark.slow
@pytest.mark.parametrize(
    "request_",
    [
        "kubectl replace -f old.yaml",
        "kubectl apply --server-side --force-conflicts -f old.yaml",
        'kubectl patch deployment web -p \'{"metadata":{"resourceVersion":"VERSION"}}\'',
    ],
)
def test_a_conflict_shows_the_stale_version_and_the_write_in_between(request_):
    cluster = build_scene().fork()
    read = cluster.get("deployment", "web")["metadata"]["resourceVersion"]
    cluster.terminal("kubectl get deployment web -o yaml > old.yaml")
    cluster.kubectl("scale deployment web --replicas=7")
    scaled = cluster.revision
    cluster.settle()
    assert cluster.terminal(request_.replace("VERSION", read)).status
    view = cluster.show().end().select("tab", "etcd").innermost
    history = view.frame["history"]
    pills = {one["text"]: one["name"] for one in history["cells"]}
    assert history["columns"][0]["name"] == read and f"based on {read}" in pills
    assert int(read) < int(pills["replicas: 7"]) <= scaled
    why = view.state()["head"]["sentence"]["why"]
    assert f"resourceVersion {read}. You changed" in why and pills["replicas: 7"] in why
    assert "+ replicas: 7" in " ".join(drawn_text(view).split())
    assert list(find_problems(cluster, view.picture(), view.cursor.event)) == []


@pytest.mark.parametrize("read", range(3))
def test_a_conflict_blames_the_first_write_after_the_version_that_was_read(read):
    cluster = build_scene().fork()
    copies = [cluster.get("ConfigMap", "a")]
    for number in range(1, 4):
        cluster.kubectl(f"label configmap a write-{number}=x")
        copies.append(cluster.get("ConfigMap", "a"))
    sent, cause, *_ = (one["metadata"]["resourceVersion"] for one in copies[read:])
    patch = json.dumps({"metadata": {"resourceVersion": sent}})
    assert cluster.terminal(f"kubectl patch configmap a -p '{patch}'").status
    view = cluster.show().end().select("tab", "etcd").innermost
    why = view.state()["head"]["sentence"]["why"]
    assert f"resourceVersion {sent}. You changed the object after that, at revision {cause}." in why
    drawn = " ".join(drawn_text(view).split())
    added = [number for number in range(1, 4) if f"+ write-{number}: x" in drawn]
    assert added == list(range(read + 1, 4))


def test_a_made_up_version_blames_no_write():
    cluster = build_scene().fork()
    cluster.terminal("""kubectl patch deployment web -p '{"metadata":{"resourceVersion":"1"}}'""")
    view = cluster.show().end().select("tab", "etcd").innermost
    assert "resourceVersion 1, but the key is at" in view.state()["head"]["sentence"]["why"]


@pytest.mark.slow
def test_the_address_of_a_service_has_no_row():
    view = play("expose deployment web --port=80 --name=front").innermost
    assert "IPAddress" not in {row["kind"] for row in view.frame["rows"]}
    assert "controller manager" not in drawn_text(view)


def test_rows_with_the_same_long_name_keep_their_namespaces():
    cluster = build_scene().fork()
    for namespace in ("default", "kube-public"):
        cluster.kubectl(f"create configmap settings-of-the-storefront -n {namespace}")
    view = views.etcd(cluster)
    first, second = (
        drawn_text(view, f"key/{row['key']}")
        for row in view.frame["rows"]
        if "storefront" in row["key"]
    )
    assert first != second


def test_adding_changing_and_removing_a_taint_are_told_apart():
    cluster = build_scene().fork()
    for taint in ("a=1:NoSchedule", "a=2:NoSchedule --overwrite", "b:NoSchedule", "b-"):
        cluster.kubectl(f"taint node node-1 {taint}")
    cells = views.etcd(cluster, "/registry/minions/").frame["history"]["cells"]
    assert [one["text"] for one in cells[-4:]] == ["tainted", "value: 2", "tainted", "untainted"]


@pytest.mark.slow
def test_the_link_counts_the_changes_of_an_update_and_the_fields_of_a_new_object():
    assert "(+1 change)" in drawn_text(play("scale deployment web --replicas=2").innermost)
    assert "more fields)" in drawn_text(play("run lone --image=nginx").innermost)


@pytest.mark.slow
def test_the_tab_returns_to_the_story_after_a_key_in_the_root():
    bench = build_scene().fork().show().select("tab", "etcd")
    for command in ("etcdctl put /a 1", "kubectl create configmap b"):
        Page(bench).ask("type", kind="feed", text=command)
        bench.end()
    assert drawn_text(bench.innermost, "scope") == "The story's writes"


@pytest.mark.slow
def test_a_transaction_that_took_its_failure_branch_has_won_no_race():
    bench = build_scene().fork().show().select("tab", "etcd")
    for failure in ("put /k other\n", ""):
        text = f'mod("/k") = "1"\n\nput /k mine\n\n{failure}\n'
        Page(bench).ask("type", kind="feed", text=f"etcdctl txn <<< '{text}'")
        frame = bench.end().innermost.frame
    assert frame["current"]["verb"] == "failed" and not frame["caption"]


@pytest.mark.slow
def test_the_footer_of_a_long_value_counts_lines():
    pairs = " ".join(f"--from-literal=k{number}=x" for number in range(120))
    view = play(f"create configmap long {pairs}").innermost
    view.select("ConfigMap", "default/long").select("fold", "whole value")
    footer, total = view.picture().piece("value"), len(view.frame["whole_value"]["lines"])
    rows = [one for one in view.picture().pieces if one.kind == "line" and not one.passing]
    shown = sum(len(one.label.splitlines()) for one in rows)
    assert footer.scroll.items == total and f">{total - shown} more" in footer.body


@pytest.mark.slow
def test_the_tab_of_a_new_cluster_opens_on_its_contents():
    cluster = Cluster(nodes=1)
    cluster.settle()
    view = cluster.show().select("tab", "etcd").innermost
    assert Screen(view).list_pieces("folder") and not list_pills(view)


@pytest.mark.slow
def test_the_menu_of_a_row_leads_to_its_history():
    view = play("scale deployment web --replicas=2").innermost.select("Deployment", "default/web")
    assert view.use("selected-history").frame["history"]["is_detail"]


def test_everything_gives_rows_to_keys_outside_the_story():
    cluster = Cluster(nodes=1)
    for name in ("older", "newer"):
        cluster.run(5)
        views.etcd(cluster).note_display()
        cluster.kubectl(f"create configmap {name}")
    view = views.etcd(cluster)
    assert len(view.frame["rows"]) == 1
    keys = [row["key"] for row in view.change(everything=True).frame["rows"]]
    assert "/registry/configmaps/default/older" in keys
    assert len(keys) > 20
    assert len(view.change(everything=False).frame["rows"]) == 1
