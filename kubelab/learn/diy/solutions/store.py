"""A key-value store with revisions, compare-and-swap and a history for watches.

One counter, the revision, numbers every write to the whole store. That single order is what lets a
client list the keys once and then ask for exactly the changes that it has not seen.
"""

from bisect import bisect_right

from kubelab import diy


class SimpleStore(diy.Store):
    def load(self, revision, records):
        self.revision = revision
        self.records = {record["key"]: record for record in records}
        # The history holds every change after the revision `compacted`, oldest first.
        self.history = []
        self.compacted = revision

    def get(self, key):
        return self.records.get(key)

    def list(self, prefix):
        return [self.records[key] for key in sorted(self.records) if key.startswith(prefix)]

    def commit(self, expected, writes):
        # Check every condition before changing anything, so that a write is all or nothing.
        for key, revision in expected.items():
            current = self.records[key]["revision"] if key in self.records else 0
            if current != revision:
                return None
        self.revision += 1
        for key, value in writes.items():
            record = {"key": key, "value": value, "revision": self.revision}
            self.history.append(record)
            if value is None:
                del self.records[key]
            else:
                self.records[key] = record
        return self.revision

    def changes(self, prefix, after):
        # A partial answer would leave the watcher wrong forever, so make it list again.
        if after < self.compacted:
            return None
        return [change for change in self.history_after(after) if change["key"].startswith(prefix)]

    def compact(self, revision):
        self.history = self.history_after(revision)
        self.compacted = revision

    def history_after(self, revision):
        start = bisect_right(self.history, revision, key=lambda change: change["revision"])
        return self.history[start:]
