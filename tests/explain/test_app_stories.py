"""The map and the ending show what decided a release, a setting or a Job's runs."""

import json

import pytest

from tests.explain.app_stories import Played, app, apply, cron_job

slow = pytest.mark.slow

VARIABLES = [{"configMapRef": {"name": "prefs"}}]
VOLUMES = [{"name": "v", "configMap": {"name": "prefs"}}]
MOUNT = {"name": "v", "mountPath": "/etc/app"}
UNDO = "kubectl rollout undo deploy/shop"
BAD_IMAGE = "kubectl set image deploy/shop main=nginx:9.99"


def prefs(**data):
    return apply("ConfigMap", "prefs", data=data)


def count_pale(story, prefix="pod/default/"):
    return sum('opacity=".4"' in one.markup() for one in story.list_pieces(prefix))


def test_a_file_follows_an_edit_and_a_variable_does_not():
    shop = app(spec={"replicas": 2}, envFrom=VARIABLES, volumes=VOLUMES, volumeMounts=[MOUNT])
    story = Played(prefs(A="1", MODE="safe"), shop, prefs(A="1", MODE="fast"), stepped=True)
    assert story.read().count("MODE=safe | file: fast") == 2
    # The wait is drawn after the cluster has run past it.
    assert story.read(at=1).count("MODE=safe | file: safe") == 2
    assert "updates the files from ConfigMap prefs in 2 pods" in story.headlines[-2]
    assert "2 pods of shop have “fast” in the file /etc/app/MODE after" in story.ending
    assert "The same pods still have MODE=safe" in story.ending


def test_a_sub_path_keeps_the_line_that_has_changed():
    shop = app(volumes=VOLUMES, volumeMounts=[{**MOUNT, "subPath": "conf"}])
    story = Played(prefs(conf="a 1\nb 2\n"), shop, prefs(conf="a 1\nb 3\n"), seconds=70)
    assert "subPath: b 2" in story.read() and len(story.chapters) == 2
    assert "still has “b 2” in the file /etc/app, because a subPath" in story.ending


@slow
def test_a_key_that_does_not_reach_the_pod_is_not_shown():
    volumes = [{"name": "v", "configMap": {"name": "prefs", "items": [{"key": "A", "path": "a"}]}}]
    own = [{"name": "MODE", "value": "own"}]
    shop = app(envFrom=VARIABLES, env=own, volumes=volumes, volumeMounts=[MOUNT])
    story = Played(prefs(A="1", MODE="safe"), shop, prefs(A="1", MODE="fast"), seconds=70)
    assert "safe" not in story.read() + story.ending and len(story.chapters) == 2


def test_replicas_differ_in_a_secret_that_stays_hidden():
    old, new = (apply("Secret", "login", stringData={"PASS": one}) for one in ("tulip", "daisy"))
    variables = [{"secretRef": {"name": "login"}, "prefix": "DB_"}]
    apps = app(envFrom=variables), app("other", envFrom=variables)
    story = Played(old, "\n".join(apps), new, "kubectl scale deploy/shop --replicas=2")
    assert story.read().count("old DB_PASS") == story.read().count("new DB_PASS") == 1
    assert "1 pod of shop still has the old value of DB_PASS" in story.ending
    records = [one.detail.get("config_copies") for one in story.cluster.trace]
    everything = json.dumps([story.view.frame, story.ending, records])
    assert not any(one in everything for one in ("tulip", "daisy", "dHVsaXA", "ZGFpc3k"))


@slow
def test_pods_with_different_secrets_name_them():
    first, second = (apply("Secret", one, stringData={"PASS": one}) for one in ("v1", "v2"))
    old, new = (app(envFrom=[{"secretRef": {"name": one}}]) for one in ("v1", "v2"))
    story = Played(first, second, old, new)
    assert "PASS from v1" in story.read("gone/") and "PASS from v2" in story.read()
    assert "has PASS from Secret v2" in story.ending


@slow
def test_a_long_name_above_a_service_leaves_room_for_both_copies():
    store = app("storefront", envFrom=VARIABLES, volumes=VOLUMES, volumeMounts=[MOUNT])
    service = "kubectl expose deploy/storefront --port=80"
    story = Played(prefs(MODE="safe"), store, service, prefs(MODE="fast"), seconds=60)
    assert "MODE=safe | file: fast" in story.read()


def test_a_rollback_that_only_removes_a_field_leaves_settings_and_size_alone():
    setup = prefs(MODE="safe"), app(envFrom=VARIABLES), prefs(MODE="fast")
    release = "kubectl set env deploy/shop CACHE=on", "kubectl scale deploy/shop --replicas=2"
    story = Played(*setup, *release, UNDO)
    assert story.chapters[0].title == "You roll back Deployment shop"
    assert "ConfigMap prefs still has MODE=fast and replicas stays at 2" in story.ending
    assert story.read().count("MODE=fast | no CACHE") == 2
    assert "for CACHE=on | wants 2 → 0" in story.read("card/ReplicaSet")


def test_a_stuck_release_has_two_shades_and_passes_its_deadline():
    story = Played(app(spec={"replicas": 2, "progressDeadlineSeconds": 20}), BAD_IMAGE, seconds=45)
    assert "Deployment shop, before" in story.read("") and count_pale(story) == 2
    # The changed line takes the place of the objects' cards until something is selected.
    story.select("Deployment", "default/shop")
    assert (count_pale(story), count_pale(story, "card/")) == (2, 1)
    assert "nginx:9.99" in story.read() and "deadline exceeded" in story.read("card/")
    assert "deadline of 20 s has passed" in story.ending


@slow
def test_a_countdown_never_exceeds_the_deadline():
    story = Played(app(), app(resources={"requests": {"cpu": "99"}}), stepped=True)
    assert "600 s left" in story.read("") and "has passed" not in story.ending


@slow
@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet"])
def test_a_pod_is_pale_until_it_has_the_new_template(kind):
    shop = app(kind=kind, spec={"updateStrategy": {"type": "OnDelete"}})
    change = f"kubectl set resources {kind}/shop --limits=cpu=1"
    waiting, replaced = Played(shop, change), Played(shop, change, "kubectl delete pod --all")
    assert count_pale(waiting) == 1 and "no cpu limit" in waiting.read()
    assert count_pale(replaced) == 0 and "cpu limit=1" in replaced.read()


@slow
def test_failed_requests_are_traced_to_the_missing_probe():
    shop = app(image="kubelab/http:1", env=[{"name": "START_DELAY", "value": "10"}])
    clients = "kubectl expose deploy/shop --port=80 --target-port=8080", "load http://shop/ 2"
    story = Played(shop, *clients, "kubectl rollout restart deploy/shop", seconds=40)
    assert "Without a readiness probe" in story.ending


def test_each_overlapping_run_has_a_chapter():
    story = Played(cron_job("sleep 500"), seconds=180)
    reasons = [one.why[:13] for one in story.chapters if "lets runs overlap" in one.why]
    assert reasons == ["1 earlier Job", "2 earlier Job"]
    assert "3 Jobs active at the same time" in story.ending and "Allow" in story.ending


@pytest.mark.parametrize(
    ("script", "spec", "text"),
    [
        ("true", {"successfulJobsHistoryLimit": 1}, "3 runs have completed. Older Jobs"),
        pytest.param("false", {}, "3 runs have failed", marks=slow),
        pytest.param("sleep 90", {"concurrencyPolicy": "Forbid"}, "Forbid held", marks=slow),
        pytest.param("sleep 90", {"concurrencyPolicy": "Replace"}, "2 unfinished", marks=slow),
    ],
)
def test_runs_are_counted_after_their_jobs_are_gone(script, spec, text):
    assert text in Played(cron_job(script, **spec), seconds=190).ending


@slow
def test_a_run_by_hand_is_the_result_of_its_story():
    story = Played(cron_job("true", schedule="0 3 * * *"), "kubectl create job now --from=cj/sync")
    assert story.ending.startswith("Job now, a run of CronJob sync, is complete")


@slow
def test_a_sub_path_finds_an_item_with_a_leading_dot():
    source = {"name": "prefs", "items": [{"key": "A", "path": "./a"}]}
    shop = app(
        volumes=[{"name": "v", "configMap": source}], volumeMounts=[{**MOUNT, "subPath": "a"}]
    )
    story = Played(prefs(A="1"), shop, prefs(A="2"), seconds=70)
    assert "still has “1” in the file /etc/app, because a subPath" in story.ending
