"""`minikube image` and `minikube docker-env`: the images on minikube's nodes.

Upstream: cmd/minikube/cmd/image.go and docker-env.go in k8s.io/minikube.
"""

from __future__ import annotations

from kubelab.tools.standins import images
from kubelab.tools.standins.docker_images import DOCKER_ENV_VARIABLE, ImageCommands
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.minikube_profiles import TOOL, require_running
from kubelab.tools.standins.tool import Session

UNSET_COMMANDS = {"fish": "set -e {};", "powershell": "Remove-Item Env:\\{}", "cmd": "SET {}="}
EXPORT_COMMANDS = {"fish": 'set -gx {} "{}";', "powershell": '$Env:{} = "{}"', "cmd": "SET {}={}"}


def _get_node_commands(session: Session) -> ImageCommands:
    return ImageCommands(session, require_running(session))


@TOOL.command("image load, cache add", "daemon remote pull overwrite")
def load(session: Session) -> None:
    """Copy images from Docker, or from their registry, to the nodes."""
    nodes, own = _get_node_commands(session), ImageCommands(session, None)
    for name in session.require_args(1, None, "IMAGE"):
        if name.endswith((".tar", ".tar.gz", ".tgz")):
            loaded = own.read_archive(name)
        else:
            try:
                loaded = [own.find(name) or session.workstation.docker.pull(name)]
            except CommandError:
                raise CommandError(
                    f"X Failed to load image: {name} is neither in Docker nor in a registry", 80
                ) from None
        for image in loaded:
            nodes.store(image)


@TOOL.command("image build", "tag|t= file|f= build-opt= node|n= all push")
def build(session: Session) -> None:
    """Build an image on the nodes."""
    options = [option.partition("=") for option in session.flags.get("build-opt", ())]
    session.flags["build-arg"] = [value for key, _, value in options if key == "build-arg"]
    session.flags["target"] = ["", *(value for key, _, value in options if key == "target")]
    _get_node_commands(session).build(is_file_in_context=True)


@TOOL.command("image ls, image list, cache list", "format=")
def list_images(session: Session) -> None:
    """List the images on the nodes."""
    present = sorted(_get_node_commands(session).list_images(), key=lambda image: image.name)
    form = session.get_choice("format", "short", "table", "json")
    if form == "table":
        rows = [
            (*i.name.rpartition(":")[::2], images.get_digest(i)[:13], images.format_size(i))
            for i in present
        ]
        session.print_table([("IMAGE", "TAG", "IMAGE ID", "SIZE"), *rows])
    elif form == "json":
        session.print_json(
            [
                {"id": images.get_digest(i), "repoTags": [i.name], "size": str(i.size_bytes)}
                for i in present
            ]
        )
    else:
        session.print(*(image.name for image in present))


@TOOL.command("image pull")
def pull(session: Session) -> None:
    """Pull images on the nodes."""
    nodes = _get_node_commands(session)
    for name in session.require_args(1, None, "IMAGE"):
        nodes.store(session.workstation.docker.pull(name))


@TOOL.command("image push")
def push(session: Session) -> None:
    """Push images from the nodes to a simulated registry."""
    for name in session.require_args(1, None, "IMAGE"):
        _get_node_commands(session).push(name)


@TOOL.command("image tag")
def tag(session: Session) -> None:
    """Give an image on the nodes another name."""
    _get_node_commands(session).tag(*session.require_args(2, 2, "SOURCE TARGET"))


@TOOL.command("image rm, image remove, image unload, cache delete")
def remove(session: Session) -> None:
    """Remove images from the nodes."""
    nodes = _get_node_commands(session)
    for name in session.require_args(1, None, "IMAGE"):
        nodes.remove(nodes.require(name))


@TOOL.command("docker-env", "unset|u shell= no-proxy")
def print_docker_env(session: Session) -> None:
    """Print the commands that point `docker` at the cluster's nodes."""
    shell = session.get_flag("shell")
    if session.is_on("unset"):
        session.print(UNSET_COMMANDS.get(shell, "unset {};").format(DOCKER_ENV_VARIABLE))
        return
    context = require_running(session).context
    session.print(EXPORT_COMMANDS.get(shell, 'export {}="{}"').format(DOCKER_ENV_VARIABLE, context))
    if shell not in EXPORT_COMMANDS:
        # `eval $(...)` joins the lines, so nothing but comments may follow a comment.
        session.print("", "# To point your shell to minikube's docker-daemon, run:")
        session.print("# eval $(minikube docker-env)")
