"""Compare a story's pictures with the states that etcd really went through."""

from collections import Counter

from kubelab.api.objects import get, key_of
from kubelab.explain.readers.milestone_kinds import MilestoneKind

WRITES = ("create", "update", "patch", "delete")
# As in kubectl, a deleted pod shows how its containers ended.
LEAVING = ("Terminating", "still running, API says Terminating", "Completed", "Error")


def get_app(pod):
    return get(pod, "metadata", "labels", "app")


def list_ready_addresses(moment):
    return {
        (key_of(one), row["addresses"][0])
        for one in moment.list("EndpointSlice")
        for row in one.get("endpoints") or ()
        if row["conditions"].get("ready")
    }


class History:
    """The pictures of one story, in the order in which Step has shown them."""

    def __init__(self, cluster, start):
        self.cluster, self.chapters, self.pictures, self.refusal = cluster, [], [], None
        self.start, self.revision = start, cluster.at(event=start).revision
        self.apps, self.most = {}, Counter()

    def add_picture(self, chapter, frame):
        rows = [*frame["tray"], *(pod for node in frame["nodes"] for pod in node["pods"])]
        self.pictures.append([row["name"] for row in rows if row["word"] not in LEAVING])
        self.chapters.append(chapter)
        self.refusal = frame["refusal"]
        # Count now, because a revision is slow to read once etcd has compacted it.
        latest = self.cluster.moment()
        written = range(self.revision, latest.revision + 1)
        for moment in (self.cluster.at(revision=one) for one in written):
            pods = moment.list("Pod", "default")
            self.apps |= {key_of(pod): get_app(pod) for pod in pods}
            kept = (pod for pod in pods if "deletionTimestamp" not in pod["metadata"])
            self.most |= Counter(self.apps[key_of(pod)] for pod in kept)
        self.revision = latest.revision + 1

    def find_contradictions(self):
        yield from self.find_double_creations()
        yield from self.find_excess_pods()
        yield from self.find_reversals()
        yield from self.find_stale_refusal()

    def find_double_creations(self):
        told = (one for chapter in self.chapters for one in chapter.milestones)
        created = Counter(
            (one.name, one.event) for one in told if one.kind is MilestoneKind.CREATED
        )
        yield from (f"{name} is created twice" for (name, _), n in created.items() if n > 1)

    def find_excess_pods(self):
        for number, names in enumerate(self.pictures):
            for app, count in Counter(filter(None, map(self.apps.get, names))).items():
                if count > self.most[app]:
                    yield f"step {number} draws {count} pods of {app}, which had {self.most[app]}"

    def find_reversals(self):
        """The changes to one object, or to one endpoint, are told in the order of their writes."""
        latest = {}
        for number, chapter in enumerate(self.chapters):
            for event in sorted(chapter.events):
                for thing in self.list_changed(event):
                    if event < latest.get(thing, 0):
                        yield f"step {number} tells an earlier change to {thing} after a later one"
                    latest[thing] = event

    def list_changed(self, event):
        detail = self.cluster.trace[event - 1].detail
        key = str(detail.get("key"))
        if "revision" not in detail or not key.startswith("/registry/"):
            return []
        if not key.startswith("/registry/endpointslices/"):
            return [key]
        old, new = (list_ready_addresses(self.cluster.at(event=at)) for at in (event - 1, event))
        return sorted(old ^ new)

    def find_stale_refusal(self):
        """The last picture has no refusal of pods that exist, or of an edit that was stored."""
        if self.refusal is None:
            return
        verb, kind, *name = self.refusal["request"].split()
        if (verb, kind) == ("create", "Pod") and self.refusal["client"] != "you":
            sets = self.cluster.moment().list("ReplicaSet")
            if all(one["status"]["replicas"] >= one["spec"]["replicas"] for one in sets):
                yield f"every pod exists, under {self.refusal}"
        elif name and verb in WRITES:
            requests = [
                event.detail
                for event in self.cluster.trace.iter_from(self.start)
                if (event.target, event.verb) == (self.refusal["client"], "response")
                and event.detail.get("method") != "GET"
                and name[0] in event.detail.get("path", "").split("/")
            ]
            if requests and requests[-1]["code"] < 400:
                yield f"the last request succeeded, under {self.refusal}"
