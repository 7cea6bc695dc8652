from kubelab import diy


class MyStore(diy.Store):
    def load(self, revision, records):
        self.revision = revision
        self.records = {record["key"]: record for record in records}

    def get(self, key):
        return self.records.get(key)

    def list(self, prefix):
        # TODO: return only the records whose keys start with the prefix, sorted by key.
        return list(self.records.values())

    def commit(self, expected, writes):
        # TODO: start a new revision, and store a record for each write. None deletes a key.
        return self.revision
