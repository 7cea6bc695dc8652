"""`kubelab start`, `status`, `stop` and the related commands, as the background process runs them.

`kubelab.cli.local` parses their command lines first and provides their help.
"""

from __future__ import annotations

from kubelab.cli.background import client, served
from kubelab.cli.background.workstation import HostWorkstation
from kubelab.tools.kubeconfig import loader
from kubelab.tools.kubeconfig.registry import read_current_context
from kubelab.tools.standins import OpenUrl, dashboard, provisioning, services
from kubelab.tools.standins.images import Docker
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.jupyter_urls import note_browser_urls
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.minikube_addons import enable_addon
from kubelab.tools.standins.tool import Session, Tool
from kubelab.tools.standins.workstation import KUBELAB

TOOL = Tool("kubelab")
DEFAULT_NODES = 3
# The exit status of `kubelab status` when no cluster is running, as in `systemctl status`.
EXIT_NOT_RUNNING = 3


def _get_workstation(session: Session) -> HostWorkstation:
    assert isinstance(session.workstation, HostWorkstation)
    return session.workstation


def _require_cluster(session: Session, name: str) -> LocalCluster:
    local = session.workstation.find_context(name)
    if local is None:
        records = _get_workstation(session).registry.list_served()
        if name in records:
            raise CommandError(f"error: {served.explain_stopping(name, records[name])}")
        known = ", ".join([*session.workstation.clusters, *records])
        advice = f"the clusters are {known}" if known else "create one with `kubelab start`"
        raise CommandError(f"error: there is no cluster named {name!r}; {advice}")
    return local


@TOOL.command("start", "nodes= kubeadm addons= if-idle")
def start(session: Session) -> None:
    workstation, name = _get_workstation(session), next(iter(session.args), KUBELAB)
    if session.is_on("if-idle") and _select_for_shell(session):
        return
    if workstation.find_context(name) is None and _select_served(session, name):
        return
    if name == KUBELAB and workstation.find_context(name) is None:
        count = session.get_number("nodes", DEFAULT_NODES, 1, provisioning.MAX_NODES)
        options = {"control_plane": "kubeadm"} if session.is_on("kubeadm") else {}
        local = workstation.create_cluster(KUBELAB, KUBELAB, count, **options)  # type: ignore[arg-type]
        session.print(f"Created the cluster {name} with the nodes {', '.join(local.nodes)}.")
    else:
        local = _require_cluster(session, name)
        if "nodes" in session.flags or session.is_on("kubeadm"):
            session.note(
                f"{name} already exists, so its nodes stay as they are. Run `kubelab delete` to "
                "start over."
            )
        was_running = local.is_running
        workstation.start_cluster(local)
        session.print(
            f"The cluster {name} is already running."
            if was_running
            else f"Restarted the cluster {name}."
        )
    for addon in session.get_list("addons"):
        enable_addon(session, local, addon)
    if not session.is_on("if-idle"):
        _print_current_context(session)
    services.note_moved_ports(session, local)


def _print_current_context(session: Session) -> None:
    workstation = _get_workstation(session)
    path = loader.get_default_file(workstation.client_kubeconfigs)
    name = read_current_context(workstation.client_kubeconfigs)
    text = workstation.registry.take_change(path) or f"the current context in {path} is {name}."
    session.print(text[0].upper() + text[1:])


def _select_served(session: Session, name: str) -> bool:
    """Point kubectl at the served cluster that has this name or context, if there is one."""
    workstation = _get_workstation(session)
    name = workstation.registry.find_cluster(workstation.client_kubeconfigs, name)[0] or name
    record = workstation.registry.list_served().get(name)
    if record is None:
        return False
    if session.flags:
        advice = served.explain_stopping(name, record)
        raise CommandError(f"error: these options need a background cluster, but {advice}")
    workstation.point_kubectl_at(name)
    session.print(f"The cluster is already running: {served.describe(name, record)}.")
    _print_current_context(session)
    return True


def _select_for_shell(session: Session) -> bool:
    """Make sure that kubectl in `kubelab shell` uses a running cluster, if there is one.

    All shells share their current context, so a new shell changes a working one only to follow the
    terminal from which it was opened to a served cluster, and only the first time.
    """
    workstation = _get_workstation(session)
    registry, path = workstation.registry, str(workstation.home.kubeconfig)
    records = registry.list_served()
    files = client.list_kubeconfigs(session.invocation.env, workstation.client_folder)
    outside, name = registry.find_cluster(files)[0], registry.find_cluster([path])[0]
    if not name or (outside in records and path not in records[outside].placements):
        if name := outside or _find_latest(workstation):
            workstation.point_kubectl_at(name)
    if name in records:
        session.note(
            f"{served.describe(name, records[name])}. kubectl, helm and `minikube service` use it; "
            "for images and add-ons, switch to a background cluster with `kubelab start`."
        )
    return bool(name)


@TOOL.command("status")
def show_status(session: Session) -> None:
    workstation = _get_workstation(session)
    records = workstation.registry.list_served()
    if not (workstation.list_running() or records):
        session.status = EXIT_NOT_RUNNING
    if not (workstation.clusters or records):
        session.print("There is no cluster. Create one with `kubelab start`.")
        return
    rows: list[tuple[object, ...]] = [("CLUSTER", "CREATED BY", "STATUS", "NODES", "API SERVER")]
    for name, local in sorted(workstation.clusters.items()):
        server = workstation.servers.get(name)
        status = "Running" if server else "Stopped"
        rows.append((name, local.tool, status, len(local.nodes), server.url if server else ""))
        if server and server.clock.trouble:
            session.note(f"{name} had an internal error: {server.clock.trouble}")
    for name, record in records.items():
        rows.append((name, record.served_by, "Running", record.nodes, record.endpoint.url))
    session.print_table(rows)
    routes = [
        (entry.address, entry.route.context, entry.route.kind, entry.route.name, entry.route.port)
        for entry in workstation.update_ports()
        if entry.route.kind != "NodePort" or entry.route.wanted_port
    ]
    if routes:
        session.print("")
        session.print_table([("ADDRESS", "CLUSTER", "TYPE", "TARGET", "PORT"), *routes])
        note_browser_urls(session, *(f"http://{row[0]}" for row in routes if row[-1] != 443))
    for local in workstation.list_running():
        services.note_moved_ports(session, local)


@TOOL.command("stop")
def stop(session: Session) -> None:
    workstation = session.workstation
    chosen = [
        _require_cluster(session, name) for name in session.args
    ] or workstation.list_running()
    for local in chosen:
        workstation.stop_cluster(local)
        session.print(f"Stopped the cluster {local.context}. Its state is kept.")
    if not session.args and workstation.engine is not None:
        for container in list(workstation.engine.containers):
            workstation.engine.stop(container)
    records = {} if session.args else _get_workstation(session).registry.list_served()
    for name, record in records.items():
        session.note(f"{served.explain_stopping(name, record)}.")
    if not (chosen or records):
        session.print("No cluster is running.")


@TOOL.command("delete", "all")
def delete(session: Session) -> None:
    workstation = _get_workstation(session)
    names = session.args or [KUBELAB]
    if session.is_on("all") or not (session.args or workstation.clusters):
        names = list(workstation.clusters)
    for local in [_require_cluster(session, name) for name in dict.fromkeys(names)]:
        workstation.delete_cluster(local)
        session.print(f"Deleted the cluster {local.context}.")
    if not names:
        session.print("There is no cluster to delete.")
    if session.is_on("all"):
        workstation.docker, workstation.engine, workstation.minikube_config = Docker(), None, {}
    elif workstation.clusters:
        session.print(f"Remaining clusters: {', '.join(workstation.clusters)}.")


@TOOL.command("service", "namespace= cluster= url https")
def open_service(session: Session) -> None:
    workstation = _get_workstation(session)
    name, namespace = _find_selected_cluster(session)
    namespace = session.get_flag("namespace") or namespace or "default"
    if record := workstation.registry.list_served().get(name):
        flags = ["--url", f"--namespace={namespace}", f"--https={session.is_on('https')}"]
        result = served.run_minikube(record, "service", [*flags, "--", session.args[0]], {})
        session.stderr.append(result.stderr)
        session.status, urls = result.status, result.stdout.split()
    else:
        urls = _open_local_service(session, name, namespace)
    session.print(*urls)
    if urls and not session.is_on("url"):
        session.handoff = OpenUrl(urls[0])
    note_browser_urls(session, *urls)


@TOOL.command("dashboard", "cluster= port= url")
def open_dashboard(session: Session) -> None:
    name, _ = _find_selected_cluster(session)
    if record := _get_workstation(session).registry.list_served().get(name):
        flags = ["--url", f"--port={dashboard.get_port(session)}"]
        result = served.run_minikube(record, "dashboard", flags, session.invocation.env)
        if result.status:
            raise CommandError(result.stderr.strip())
        url = result.stdout.strip()
    else:
        url = dashboard.start_dashboard(session, _require_running(session, name))
    dashboard.announce_url(session, url)


def _require_running(session: Session, name: str) -> LocalCluster:
    local = _require_cluster(session, name) if name else None
    if local is None or not local.is_running:
        raise CommandError(
            f"error: the cluster is not running; run `kubelab start{f' {name}' if name else ''}`"
        )
    return local


def _open_local_service(session: Session, name: str, namespace: str) -> list[str]:
    local = _require_running(session, name)
    entries = services.open_service(session, local, namespace, session.args[0])
    return [f"{'https' if session.is_on('https') else 'http'}://{one.address}" for one in entries]


def _find_selected_cluster(session: Session) -> tuple[str, str]:
    """Return the cluster and namespace of `--cluster`, or else those of kubectl's context."""
    workstation, wanted = _get_workstation(session), session.get_flag("cluster")
    name, namespace = workstation.registry.find_cluster(workstation.client_kubeconfigs, wanted)
    return name or wanted or _find_latest(workstation), namespace


def _find_latest(workstation: HostWorkstation) -> str:
    """Return the running cluster that was selected or served most recently, or ""."""
    if workstation.current is not None:
        return workstation.current.context
    return next(reversed(workstation.registry.list_served()), "")
