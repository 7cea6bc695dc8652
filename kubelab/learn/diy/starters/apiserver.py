from kubelab import diy


def with_version(obj, revision):
    """Return a copy of an object with its resourceVersion set."""
    return {**obj, "metadata": {**obj["metadata"], "resourceVersion": str(revision)}}


class MyAPIServer(diy.APIServer):
    def create(self, store, key, obj):
        # TODO: return 409, None if the key already exists.
        revision = store.put(key, obj)
        return 201, with_version(obj, revision)

    def get(self, store, key):
        # TODO: read the key from the store.
        return 404, None

    def list(self, store, prefix):
        # TODO: read the keys from the store.
        return 200, []

    def update(self, store, key, obj):
        revision = store.put(key, obj)
        return 200, with_version(obj, revision)

    def delete(self, store, key, grace_seconds, deadline):
        # TODO: remove the key, and return the object that it held.
        return 404, None
