"""An API server: create, read, update, delete and watch, on top of the key-value store.

The server keeps no state and takes no locks. An object's resourceVersion is the revision at which
the store last wrote it, and every write is conditional on the revision that it was based on.
"""

from kubelab import diy


def with_version(obj, revision):
    return {**obj, "metadata": {**obj["metadata"], "resourceVersion": str(revision)}}


def is_finished(obj):
    """Return whether a deleted object has nothing left to wait for."""
    metadata = obj["metadata"]
    waiting = metadata.get("finalizers") or metadata.get("deletionGracePeriodSeconds")
    return "deletionTimestamp" in metadata and not waiting


class SimpleAPIServer(diy.APIServer):
    def create(self, store, key, obj):
        revision = store.put(key, obj, expected=0)
        if revision is None:
            return 409, None
        return 201, with_version(obj, revision)

    def get(self, store, key):
        record = store.get(key)
        if record is None:
            return 404, None
        return 200, with_version(record["value"], record["revision"])

    def list(self, store, prefix):
        records = store.list(prefix)
        return 200, [with_version(record["value"], record["revision"]) for record in records]

    def update(self, store, key, obj):
        # The store does the comparison, because another write could arrive just after a read.
        expected = int(obj["metadata"]["resourceVersion"])
        if is_finished(obj):
            revision = store.delete(key, expected=expected)
        else:
            revision = store.put(key, obj, expected=expected)
        if revision is None:
            return 409, None
        return 200, with_version(obj, revision)

    def delete(self, store, key, grace_seconds, deadline):
        # A delete is an update that marks the object. The client named no version, so a conflict
        # is retried here.
        while True:
            code, obj = self.get(store, key)
            if code == 404:
                return 404, None
            metadata = obj["metadata"]
            for field, value in [
                ("deletionTimestamp", deadline),
                ("deletionGracePeriodSeconds", grace_seconds),
            ]:
                metadata[field] = min(value, metadata.get(field, value))
            code, obj = self.update(store, key, obj)
            if code != 409:
                return code, obj

    def watch(self, old, new, matches):
        was_visible = old is not None and matches(old)
        is_visible = new is not None and matches(new)
        if is_visible:
            return "MODIFIED" if was_visible else "ADDED"
        return "DELETED" if was_visible else None
