"""Docker's images, and the three ways in which they reach a cluster.

An image that was built is at first only on the learner's computer. It must be loaded into the nodes
or pushed to a registry before a pod can use it, as with the real tools. kubelab's own cluster is
the exception: it shares Docker's images, as the cluster in Docker Desktop does. Nothing is ever
uploaded. All registries are simulated, and every cluster of the workstation can pull from them.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from kubelab.node.runtime import images
from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.node.runtime.custom_images import store
from kubelab.node.runtime.custom_images.image import CustomImage
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import LocalCluster, ManagedCluster

if TYPE_CHECKING:
    from kubelab.node.programs.custom.builder import BuildReport

OFFICIAL_PREFIX = "docker.io/library/"
# No reference can have this tag. Publishing an image under it tells the registry that the
# repository is the learner's own, so that pulling it fails instead of starting a placeholder.
UNPUBLISHED_TAG = "<none>"


def parse_name(name: str) -> images.ImageReference:
    """Parse an image name. Raises CommandError."""
    try:
        return images.parse(name)
    except images.InvalidName as error:
        raise CommandError(f"error: {name!r} is not a valid image name: {error}") from None


def shorten_name(name: str) -> str:
    """Return an image name as Docker displays it."""
    return name.removeprefix(OFFICIAL_PREFIX).removeprefix("docker.io/")


def get_digest(image: ImageStatus) -> str:
    """Return the hexadecimal digest that identifies an image's contents."""
    return image.id.rpartition(":")[2]


def list_node_images(cluster: ManagedCluster, node: str) -> list[ImageStatus]:
    cluster.make_whole(node)
    with cluster.lock:
        runtime: Any = cluster.world.components[f"runtime/{node}"]
        return list(runtime.images.images.values())


def _call_runtime(cluster: ManagedCluster, node: str, verb: str, argument: object) -> None:
    cluster.make_whole(node)
    with cluster.lock:
        if cluster.world.components[f"runtime/{node}"].stopped:
            raise CommandError(f"error: the container runtime of {node} is not running")
        token = cluster.new_token()
        cluster.act(f"runtime/{node}", verb, "you", token, argument)
        cluster.await_answer(token)


def load_image(cluster: ManagedCluster, nodes: Iterable[str], image: ImageStatus) -> None:
    """Put an image on the disks of nodes, replacing any image with the same name."""
    for node in nodes:
        _call_runtime(cluster, node, "pulled", image)


def unload_image(cluster: ManagedCluster, nodes: Iterable[str], name: str) -> None:
    for node in nodes:
        _call_runtime(cluster, node, "remove_image", name)


def format_size(image: ImageStatus) -> str:
    return (
        f"{image.size_bytes / 1e6:.3g}MB"
        if image.size_bytes < 1e9 - 5e5
        else f"{image.size_bytes / 1e9:.3g}GB"
    )


class Docker:
    """The images on the learner's computer and in the registries.

    Attributes:
        images: The local images, by fully qualified name.
        pushed: The images that were pushed to a registry, by fully qualified name.
        unpublished: The learner's own repositories, which exist in no registry until they are
            pushed.
        saved: The images that `docker save` has written to a file.
        registries: The ports of the registries that k3d created, by name.
    """

    def __init__(self) -> None:
        self.images: dict[str, ImageStatus] = {}
        self.pushed: dict[str, ImageStatus] = {}
        self.unpublished: dict[str, CustomImage] = {}
        self.saved: dict[str, ImageStatus] = {}
        self.registries: dict[str, int] = {}

    def pull(self, name: str) -> ImageStatus:
        """Fetch an image from its simulated registry. Raises CommandError."""
        reference = parse_name(name)
        if reference.full in self.pushed:
            return self.pushed[reference.full]
        try:
            return images.fetch_image(name, added=self._list_registry_entries())
        except images.PullError as error:
            reason = str(error).partition("failed to resolve image: ")[2]
            raise CommandError(
                f'Error response from daemon: failed to resolve reference "{reference.full}": '
                f"{reason}"
            ) from None

    def build(
        self,
        name: str,
        folder: Path,
        dockerfile: str,
        build_args: Mapping[str, str],
        target: str,
        bases: Iterable[ImageStatus] = (),
    ) -> tuple[ImageStatus, BuildReport]:
        """Build an image. FROM can name any of the `bases`. Raises ValueError."""
        from kubelab.node.programs.custom import builder

        full = parse_name(name).full
        known = {image.name: image.custom for image in (*self.pushed.values(), *bases)}
        added = {key: custom for key, custom in known.items() if custom is not None}
        custom, report = builder.build_image(name, folder, dockerfile, build_args, target, added)
        return images.fetch_image(full, added={full: custom}), report

    def rename(self, image: ImageStatus, name: str) -> ImageStatus:
        """Return the same image under another name."""
        reference = parse_name(name)
        if reference.digest:
            raise CommandError("error: refusing to create a tag with a digest reference")
        custom = image.custom
        if custom is None and reference.last != images.parse(image.name).last:
            # A public image's behavior follows from its name, so the new name needs it as a base.
            with tempfile.TemporaryDirectory() as folder:
                Path(folder, "Dockerfile").write_text(f"FROM {image.name}\n", encoding="utf-8")
                custom = self.build(name, Path(folder), "Dockerfile", {}, "")[0].custom
        image_id = f"{reference.repository}@sha256:{get_digest(image)}"
        return ImageStatus(reference.full, image_id, image.size_bytes, custom=custom)

    def register(self, image: ImageStatus) -> None:
        """Record that the learner made an image, which therefore is in no registry yet.

        A name with an account, such as `teacher/app`, may well exist on Docker Hub too, so only
        names without one are known to be missing.
        """
        if image.custom is not None and image.name.startswith(OFFICIAL_PREFIX):
            self.unpublished[images.parse(image.name).repository] = image.custom

    def _list_registry_entries(self) -> dict[str, CustomImage]:
        entries = {f"{name}:{UNPUBLISHED_TAG}": image for name, image in self.unpublished.items()}
        for name, image in self.pushed.items():
            if image.custom is not None:
                entries |= dict.fromkeys(self._list_registry_names(name), image.custom)
        return entries

    def _list_registry_names(self, name: str) -> list[str]:
        """Return all names of a pushed image. A k3d registry has other names in the cluster."""
        host, _, path = name.partition("/")
        names = [name]
        for registry, port in self.registries.items():
            hosts = [
                f"{alias}:{port}" for alias in (registry, f"{registry}.localhost", "localhost")
            ]
            if host in (*hosts, f"127.0.0.1:{port}"):
                names += [f"{alias}/{path}" for alias in (*hosts, f"{registry}:5000")]
        return names

    def publish_all(self, local: LocalCluster) -> None:
        """Bring a running cluster up to date with the registries and, if shared, Docker's
        images.
        """
        cluster, entries = local.cluster, self._list_registry_entries()
        shared = [image for image in self.images.values() if image.custom is not None]
        if local.tool != "kubelab":
            shared = []
        with cluster.lock:
            for image in shared:
                assert image.custom is not None
                entries[image.name] = image.custom
            known = dict(store.added_images(cluster.world))
            for name, custom in entries.items():
                if name not in known or known[name].digest != custom.digest:
                    cluster.act("you", "push_image", name, custom)
            for image in shared:
                if known.get(image.name) != image.custom:
                    load_image(cluster, local.list_simulated_nodes(), image)
