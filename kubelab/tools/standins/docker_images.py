"""The image commands of `docker`, which `minikube image` and `kind load` share.

They work on Docker's own images or, after `eval $(minikube docker-env)`, on those of minikube's
nodes.
"""

from __future__ import annotations

import json
import posixpath
import tempfile
from pathlib import Path

from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.tools.standins import images
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.tool import Session

DOCKER_ENV_VARIABLE = "MINIKUBE_ACTIVE_DOCKERD"
# The key that marks a file written by `docker save`. It lists the digests of the saved images.
ARCHIVE_KEY = "kubelab.dev/saved-images"
MIN_ID_LENGTH = 3


class ImageCommands:
    """Works on the images of a cluster's nodes, or on Docker's if `local` is None."""

    def __init__(self, session: Session, local: LocalCluster | None) -> None:
        self.session, self.local = session, local
        self.docker = session.workstation.docker

    def list_images(self) -> list[ImageStatus]:
        if self.local is None:
            return list(self.docker.images.values())
        present = {
            image.name: image
            for node in self.local.list_simulated_nodes()
            for image in images.list_node_images(self.local.cluster, node)
        }
        return list(present.values())

    def find(self, name: str) -> ImageStatus | None:
        """Return the image with this name or ID prefix."""
        present, prefix = self.list_images(), name.removeprefix("sha256:")
        by_id = [one for one in present if images.get_digest(one).startswith(prefix)]
        if by_id and len(prefix) >= MIN_ID_LENGTH and prefix != name:
            return by_id[0]
        full = images.parse_name(name).full
        named = [image for image in present if image.name == full]
        return next(iter(named or (by_id if len(prefix) >= MIN_ID_LENGTH else ())), None)

    def require(self, name: str) -> ImageStatus:
        image = self.find(name)
        if image is None:
            shown = images.shorten_name(images.parse_name(name).full)
            raise CommandError(f"Error response from daemon: No such image: {shown}")
        return image

    def store(self, image: ImageStatus) -> None:
        if self.local is None:
            self.docker.images.pop(image.name, None)
            self.docker.images[image.name] = image
        else:
            images.load_image(self.local.cluster, self.local.list_simulated_nodes(), image)
        self.docker.register(image)
        self._publish()

    def remove(self, image: ImageStatus) -> None:
        if self.local is None:
            del self.docker.images[image.name]
        else:
            images.unload_image(self.local.cluster, self.local.list_simulated_nodes(), image.name)

    def _publish(self) -> None:
        for local in self.session.workstation.list_running():
            self.docker.publish_all(local)

    def tag(self, source: str, target: str) -> None:
        self.store(self.docker.rename(self.require(source), target))

    def push(self, name: str) -> None:
        session, reference = self.session, images.parse_name(name)
        image = self.find(name)
        session.print(f"The push refers to repository [{reference.repository}]")
        if image is None:
            shown = images.shorten_name(reference.repository)
            raise CommandError(f"An image does not exist locally with the tag: {shown}")
        if image.name.startswith(images.OFFICIAL_PREFIX):
            raise CommandError("denied: requested access to the resource is denied")
        self.docker.pushed[image.name] = image
        self._publish()
        session.print(f"{reference.tag or 'latest'}: digest: sha256:{images.get_digest(image)}")
        session.note("nothing was uploaded. The image is in a registry that only kubelab can see.")

    def build(self, *, is_file_in_context: bool = False) -> None:
        """Build the folder that the session names, and store the image under each `--tag`."""
        session = self.session
        (context,) = session.require_args(1, 1, "[-t NAME] [-f DOCKERFILE] PATH")
        if "://" in context or context.startswith("git@"):
            raise NotSimulated("building from a URL", "Clone the repository and build its folder.")
        file = "-" if context == "-" else session.get_flag("file")
        if file and file != "-" and is_file_in_context:
            file = posixpath.join(context, file)
        tags = session.flags.get("tag", [])
        for tag in tags:
            images.parse_name(tag)
        image, report = self._build_image(tags[0] if tags else "untagged", context, file)
        session.log(*repr(report).splitlines())
        if not tags:
            image = self.docker.rename(image, f"untagged:{images.get_digest(image)[:12]}")
        self.store(image)
        for tag in tags[1:]:
            self.store(self.docker.rename(image, tag))
        if session.is_on("quiet"):
            session.print(f"sha256:{images.get_digest(image)}")
        for tag in tags if session.is_on("push") else ():
            self.push(tag)

    def _build_image(self, name: str, context: str, file: str) -> tuple[ImageStatus, object]:
        session, invocation = self.session, self.session.invocation
        pairs = [text.partition("=") for text in session.flags.get("build-arg", ())]
        build_args = {
            key: value if sign else invocation.env.get(key, "") for key, sign, value in pairs
        }
        options = build_args, session.get_flag("target"), self.list_images()
        with tempfile.TemporaryDirectory() as scratch:
            dockerfile = Path(scratch, "Dockerfile")
            if file:
                text = invocation.read_stdin() if file == "-" else invocation.files.read_text(file)
                dockerfile.write_text(text, encoding="utf-8", errors="surrogateescape")
            try:
                if context == "-":
                    return self.docker.build(name, Path(scratch), "Dockerfile", *options)
                with invocation.files.open_folder(context) as folder:
                    path = str(dockerfile) if file else "Dockerfile"
                    if not (folder / path).is_file():
                        raise ValueError(f"there is no Dockerfile in {context}")
                    return self.docker.build(name, folder, path, *options)
            except ValueError as error:
                message = str(error).replace(str(dockerfile), "Dockerfile" if file == "-" else file)
                raise CommandError(f"ERROR: failed to build: {message}") from None

    def write_archive(self, names: list[str]) -> str:
        """Return the contents of a saved-image file. It refers to images that Docker keeps."""
        saved = {f"{image.name} {image.id}": image for image in map(self.require, names)}
        self.docker.saved |= saved
        return json.dumps({ARCHIVE_KEY: list(saved)}) + "\n"

    def read_archive(self, path: str) -> list[ImageStatus]:
        invocation = self.session.invocation
        try:
            text = invocation.read_stdin() if path == "-" else invocation.files.read_text(path)
            return [self.docker.saved[key] for key in json.loads(text)[ARCHIVE_KEY]]
        except (ValueError, LookupError, TypeError, RecursionError):
            raise NotSimulated(
                "reading a real image archive", "Only files from this shell's `docker save` work."
            ) from None
