"""Small manifests, and a way to step through a story about them on the map."""

import json
from functools import cache

from kubelab import Cluster
from kubelab.explain.story import get_story
from tests.explain.laws.drawing import find_text_problems, list_texts
from tests.support.endings import press
from tests.support.page import Page
from tests.views.truth import find_problems


@cache
def boot(nodes):
    c = Cluster(nodes)
    c.run(12)
    return c


def apply(kind, name, api="v1", **fields):
    manifest = {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields}
    return f"printf %s '{json.dumps(manifest)}' | kubectl apply -f -"


def app(name="shop", kind="Deployment", spec=None, volumes=(), **container):
    pod = {"containers": [{"name": "main", "image": "nginx:1.27", **container}], "volumes": volumes}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template, **(spec or {})}
    return apply(kind, name, "apps/v1", spec=spec)


def cron_job(script, **spec):
    container = {"name": "main", "image": "busybox:1", "command": ["sh", "-c", script]}
    pod = {"restartPolicy": "Never", "containers": [container], "terminationGracePeriodSeconds": 1}
    job = {"spec": {"template": {"spec": pod}, "backoffLimit": 0}}
    spec = {"schedule": "* * * * *", "jobTemplate": job, **spec}
    return apply("CronJob", "sync", "batch/v1", spec=spec)


class Played:
    """The story of the last command. It is `stepped`, or else `seconds` pass."""

    def __init__(self, *commands, seconds=20, stepped=False, nodes=1):
        c = self.cluster = boot(nodes).fork()
        for command in commands[:-1]:
            result = c.terminal(f"{command}\nskip 12s")
            assert not result.status, result
        self.pictures, self.headlines = [], []
        if stepped:
            self._step(commands[-1])
        else:
            assert not c.terminal(f"{commands[-1]}\nskip {seconds}s").status
            self._look(c.show())
        self.chapters = get_story(c, len(c.trace)).list_chapters(c)
        self.ending = f"{self.chapters[-1].title}. {self.chapters[-1].why}"

    def _step(self, command):
        page = Page(self.cluster.show())
        page.ask("type", kind="feed", text=command)
        for _ in range(30):
            self._look(page.live.view.owner)
            if page.head["is_over"]:
                return
            press(page, "step")
        raise AssertionError("the story has no ending")

    def _look(self, view):
        self.view, picture = view, view.picture()
        self.pictures.append(picture)
        self.headlines.append(view.told)
        problems = find_problems(self.cluster, picture, view.cursor.event)
        assert [one for one in problems if one.startswith(("card/", "pod/", "gone/"))] == []
        assert list(find_text_problems(picture)) == []

    def select(self, kind, name):
        self._look(self.view.select(kind, name))

    def list_pieces(self, prefix="pod/default/", at=-1):
        return [one for one in self.pictures[at].pieces if one.key.startswith(prefix)]

    def read(self, prefix="pod/default/", at=-1):
        pieces = self.list_pieces(prefix, at)
        return " | ".join(text for one in pieces for text, *_ in list_texts(one.markup()))
