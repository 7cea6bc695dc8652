"""The stand-in for `docker`: its image and registry commands.

The commands for containers, including the nodes of kind, k3d and minikube, are in
`docker_containers.py`.

Upstream: cli/command/image in github.com/docker/cli.
"""

from __future__ import annotations

from fnmatch import fnmatchcase

from kubelab.tools.standins import images
from kubelab.tools.standins.docker_containers import TOOL, get_image_commands
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.tool import Session

__all__ = ["TOOL"]

DOCKER_VERSION = "28.4.0"
TOOL.advice |= {
    "compose": "Start each container with `docker run`, or write a manifest for the cluster.",
    "commit": "Describe the image in a Dockerfile and run `docker build`.",
    "history": "Simulated images have no layers.",
    "volume": "Use a PersistentVolumeClaim in the cluster.",
}


@TOOL.command(
    "build, image build, buildx build, builder build",
    "tag|t= file|f= build-arg= target= quiet|q push load no-cache pull rm force-rm platform= "
    "progress= network= provenance= builder=",
    ignored="label= cache-from= cache-to= secret= ssh= sbom= add-host= compress squash memory|m=",
)
def build(session: Session) -> None:
    """Build an image from a Dockerfile."""
    get_image_commands(session).build()


@TOOL.command(
    "images, image ls, image list", "all|a quiet|q no-trunc format= filter|f=", ignored="digests"
)
def list_images(session: Session) -> None:
    """List the images."""
    patterns = list(session.require_args(0, 1, "[REPOSITORY[:TAG]]"))
    for key, value in session.parse_filters("reference", "dangling"):
        patterns.append(value if key == "reference" else "untagged" if value == "true" else "*")
    rows = []
    for image in reversed(get_image_commands(session).list_images()):
        name = images.shorten_name(image.name)
        repository, _, tag = name.rpartition(":")
        digest = images.get_digest(image)
        if all(fnmatchcase(repository, p) or fnmatchcase(name, p) for p in patterns):
            shown = f"sha256:{digest}" if session.is_on("no-trunc") else digest[:12]
            rows.append(
                {
                    "Repository": repository,
                    "Tag": tag,
                    "ID": shown,
                    "Size": images.format_size(image),
                }
            )
    session.print_records(
        rows, {"Repository": "REPOSITORY", "Tag": "TAG", "ID": "IMAGE ID", "Size": "SIZE"}
    )


@TOOL.command("tag, image tag")
def tag(session: Session) -> None:
    """Give an image another name."""
    get_image_commands(session).tag(
        *session.require_args(2, 2, "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]")
    )


@TOOL.command("push, image push", "quiet|q all-tags|a platform=")
def push(session: Session) -> None:
    """Push an image to a simulated registry, from which every cluster can pull it."""
    commands, names = get_image_commands(session), session.require_args(1, 1, "NAME[:TAG]")
    if session.is_on("all-tags"):
        prefix = f"{images.parse_name(names[0]).repository}:"
        names = [one.name for one in commands.list_images() if one.name.startswith(prefix)] or names
    for name in names:
        commands.push(name)


@TOOL.command("pull, image pull", "quiet|q platform=")
def pull(session: Session) -> None:
    """Pull an image from a simulated registry."""
    image = session.workstation.docker.pull(session.require_args(1, 1, "NAME[:TAG]")[0])
    get_image_commands(session).store(image)
    if not session.is_on("quiet"):
        session.print(
            f"Digest: sha256:{images.get_digest(image)}",
            f"Status: Pulled the simulated image {images.shorten_name(image.name)}",
        )
    session.print(image.name)


@TOOL.command("rmi, image rm, image remove", "force|f no-prune")
def remove_images(session: Session) -> None:
    """Remove images."""
    commands = get_image_commands(session)
    for name in session.require_args(1, None, "IMAGE"):
        try:
            image = commands.require(name)
        except CommandError as error:
            session.log(str(error))
            session.status = 0 if session.is_on("force") else 1
        else:
            commands.remove(image)
            session.print(f"Untagged: {images.shorten_name(image.name)}")


@TOOL.command("image prune, system prune", "all|a force|f volumes")
def prune(session: Session) -> None:
    """Remove the images without a tag, or all unused ones with --all."""
    commands, engine = get_image_commands(session), session.workstation.engine
    containers = list(engine.containers) if engine else []
    for container in containers if "system" in session.name else ():
        if engine and not engine.is_running(container):
            engine.remove(container)
    used = [container.image.name for container in (engine.containers if engine else ())]
    for image in commands.list_images() if commands.local is None else ():
        is_untagged = images.shorten_name(image.name).startswith("untagged:")
        if image.name not in used and (is_untagged or session.is_on("all")):
            commands.remove(image)
            session.print(f"Untagged: {images.shorten_name(image.name)}")


@TOOL.command("save, image save", "output|o= platform=")
def save(session: Session) -> None:
    """Write a file that `docker load`, `kind load` and `minikube image load` accept."""
    text = get_image_commands(session).write_archive(session.require_args(1, None, "IMAGE"))
    if path := session.get_flag("output"):
        session.invocation.files.write_text(path, text)
    else:
        session.stdout.append(text)
    session.note("the saved file is not a real image archive. It works only with kubelab.")


@TOOL.command("load, image load", "input|i= quiet|q")
def load(session: Session) -> None:
    """Load the images in a file from `docker save`."""
    commands = get_image_commands(session)
    for image in commands.read_archive(session.get_flag("input", "-")):
        commands.store(image)
        session.print(f"Loaded image: {images.shorten_name(image.name)}")


@TOOL.command("login", "username|u= password|p= password-stdin")
def log_in(session: Session) -> None:
    """Do nothing, because simulated registries need no login."""
    session.note(
        "the simulated registries need no login. No credentials were read, sent or stored."
    )


@TOOL.command("logout")
def log_out(session: Session) -> None:
    """Do nothing, because no login is stored."""
    session.note("the simulated registries need no login, so there is nothing to remove.")


@TOOL.command("version", "format|f=")
def show_version(session: Session) -> None:
    """Print the version of Docker that this stand-in follows."""
    if template := session.get_flag("format"):
        version = {"Version": DOCKER_VERSION}
        session.print_template(template, {"Client": version, "Server": version})
    else:
        session.print(f"Docker version {DOCKER_VERSION} (simulated by kubelab)")


@TOOL.command("info, system info")
def show_info(session: Session) -> None:
    """Summarize the simulated Docker daemon."""
    engine = session.workstation.engine
    session.print(
        "Server:",
        f" Containers: {len(engine.containers) if engine else 0}",
        f" Images: {len(get_image_commands(session).list_images())}",
        f" Server Version: {DOCKER_VERSION}",
        " Operating System: simulated by kubelab",
    )
