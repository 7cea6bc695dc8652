"""Connect the workbench, a terminal and a web server into the dashboard of a served cluster."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike, TerminalLike
from kubelab.tools.serve.dashboard import DashboardServer, Page
from kubelab.tools.serve.server import Server


def create_dashboard(server: Server, name: str) -> DashboardServer:
    """Return a dashboard that stops with the server. The views are loaded for its first visitor."""

    def open_page() -> Page:
        from kubelab.views.dashboard_view.served import ServedPage

        return ServedPage(server.cluster, name, _open_terminal)

    dashboard = DashboardServer(open_page, server.get_cancel_reason)
    server.cleanups.callback(dashboard.stop)
    return dashboard


def _open_terminal(cluster: ClusterLike) -> TerminalLike:
    from kubelab.tools.terminal.commands import STAND_INS
    from kubelab.tools.terminal.session import TerminalSession

    session = TerminalSession(cluster)
    # The stand-ins build images, whose Python code would run on the host without a sandbox.
    session.disable_commands(STAND_INS, "cannot run in the dashboard. Use `kubelab shell`.")
    session.disable_commands(
        ["helm"], "cannot run in the dashboard. Use the real Helm where you type the real kubectl."
    )
    return session
