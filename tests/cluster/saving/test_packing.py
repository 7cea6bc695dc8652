"""A background cluster's file is that of `Cluster.save`, but reuses its unchanged files."""

import gzip

import pytest

from kubelab import Cluster
from kubelab.cli.background.packing import Packer
from kubelab.cluster.saving import file
from kubelab.cluster.saving.capture import WorldReader
from kubelab.cluster.saving.schema import SavedCluster
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow


def test_only_changed_files_are_packed_again(path, monkeypatch):
    c, parts = fork_settled(nodes=1), []
    packer = Packer(lambda part: parts.append(part) or part)
    c.kubectl("run app --image=busybox -- sleep 9999")
    c.settle()

    def save_after(script):
        parts.clear()
        c.kubectl(["exec", "app", "--", "sh", "-c", script])
        contents = SavedCluster(WorldReader(c.world).capture())
        path.write_bytes(packer.pack(path, contents))
        assert gzip.decompress(path.read_bytes()) == file.dump(contents)
        return [word for word in ("one", "two") if any(f"{word}{word}" in str(p) for p in parts)]

    write = (
        "printf '{0}%.0s\\303\\251\\377\"' 1 > /tmp/{0}; printf '{0}%.0s' $(seq 3000) >> /tmp/{0}"
    )
    assert save_after(f"{write.format('one')}; cp /tmp/one /tmp/copy") == ["one"]
    assert save_after(f"{write.format('two')}; chmod 700 /tmp/one") == ["two"]
    assert save_after("echo more >> /tmp/one") == ["one"]
    command = "exec app -- md5sum /tmp/one /tmp/two /tmp/copy"
    assert Cluster.open(path).kubectl(command) == c.kubectl(command)
    monkeypatch.setattr(file, "MAX_BYTES", len(gzip.decompress(path.read_bytes())) - 1000)
    with pytest.raises(ValueError, match="too large"):
        save_after("true")
