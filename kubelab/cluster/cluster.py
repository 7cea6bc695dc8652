"""The `Cluster` class: the Python API of a simulated cluster.

Each call enters the simulation as an event from the actor `you` (see `api/client/user.py`), and
simulated time advances only during such calls. `builder.py` creates the components, and
`inspection.py` contains the read-only methods.
"""

from __future__ import annotations

import builtins
import dataclasses
import shlex
import sys
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import ExitStack, nullcontext
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from kubelab.api import condition as conditions
from kubelab.api import kinds, references
from kubelab.api.client.events import BUFFER_COMPONENT as SHARED
from kubelab.api.client.operator import validate_controller
from kubelab.api.client.user import (
    Stream,
    UserClient,
    is_streaming_request,
    list_stream_events,
    make_request,
)
from kubelab.api.errors import ApiError
from kubelab.api.etcd_events import has_real_etcd
from kubelab.api.moments import resolve_moment, warn_about_revisions
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.api.references import NameOrObject
from kubelab.api.rest import Request, Response, build_url, escape_path_segment
from kubelab.api.stand_in_warning import WarningPrinter
from kubelab.cluster import nodes as machines
from kubelab.cluster import provisioning
from kubelab.cluster.builder import build_cluster, build_imported_cluster
from kubelab.cluster.faults import Faults
from kubelab.cluster.guesses import suggest_for_guess
from kubelab.cluster.inspection import InspectionMixin
from kubelab.cluster.listing import WatchEvents, build_list
from kubelab.cluster.options import ClusterOptions
from kubelab.cluster.preregistered import are_hollow
from kubelab.cluster.retries import iter_retry_times
from kubelab.cluster.scheduling import SchedulerClient
from kubelab.cluster.startup import MAX_BOOT_NS, Startup, track_etcd_call, track_user_calls
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.control_plane.apiserver.storage.snapshot import format_label_selector
from kubelab.control_plane.etcd.cluster import Etcd
from kubelab.control_plane.scheduler.config import configuration as config
from kubelab.network import podclient
from kubelab.network.failed_results import mark_failed_request
from kubelab.network.payloads import Exchange
from kubelab.node.kubelet.hollow.hollow_nodes import HollowNodes
from kubelab.node.kubelet.hollow.on_demand import OnDemandNodes
from kubelab.node.runtime import images
from kubelab.node.runtime.custom_images import store
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.interface import arguments, notices
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.interface.results import Text
from kubelab.sim.interface.usage import suggest_usage
from kubelab.sim.kernel import EPOCH_NS, SECOND, Event, World, from_datetime
from kubelab.sim.links import OUTSIDE
from kubelab.sim.running.history import History
from kubelab.sim.tree import convert_numpy
from kubelab.tools.kubectl import results
from kubelab.tools.kubectl.cmd.apply import patcher

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure
    from networkx import DiGraph

    from kubelab.addons.load.client import LoadClient
    from kubelab.api.clusterlike import QuestionMenuLike
    from kubelab.cluster.saving.clusters import SaveReport
    from kubelab.node.programs.custom.builder import BuildReport
    from kubelab.tools.imported.dump import Dump
    from kubelab.tools.imported.report import ImportReport
    from kubelab.tools.oncall.answer import Answer
    from kubelab.tools.oncall.outcome import Outcome
    from kubelab.tools.serve.server import Server
    from kubelab.tools.terminal.session import TerminalOutput, TerminalSession
    from kubelab.views.core.view import View
    from kubelab.views.futures import Futures

# A path, YAML text, or the parsed document.
Document = str | Path | Mapping[str, Any]
# The characters that a label selector can contain, and a namespace cannot.
SELECTOR_SIGNS = frozenset("=!(,")


class Cluster(InspectionMixin):
    """A complete Kubernetes cluster, simulated in memory.

    Simulated time advances only when you call a method such as `step`, `run` or `settle`, or send a
    request. The same arguments and calls always produce the same events. A new cluster has yet to
    boot, so your first request about nodes waits until they are Ready.

    The examples throughout the API assume the cluster `c` that is created below.

    Args:
        nodes: The number of nodes, or a list of Node manifests. For nodes with zones or labels,
            start with 0 and call `add_nodes`.
        etcd: The number of etcd members.
        apiservers: The number of API servers.
        seed: The seed for generated names, UIDs and tie-breaking.
        dns: Whether to install CoreDNS.
        runtime: The container runtime of the nodes.
        scheduler_config: A KubeSchedulerConfiguration, as a path, YAML text or a dictionary.
        store: The address of a real etcd to use instead of the simulated one.
        epoch: The time at which the simulation starts. The default is the start of 2026, UTC.
        controller_managers: The number of controller manager replicas, of which one leads.
        schedulers: The number of scheduler replicas, of which one leads.
        ip_families: The IP families. Use `("IPv4", "IPv6")` for a dual-stack cluster.
        control_plane: Pass `"kubeadm"` to run the control plane in static pods on its own node.
            A manifest in `nodes` with the `node-role.kubernetes.io/control-plane` label describes
            that node. Pass `"manual"` for the same machines with nothing but their packages, and
            run `kubeadm` yourself. It installs CoreDNS regardless of `dns`.

    Attributes:
        etcd: A client for the cluster's etcd.
        faults: Methods that stop components, partition the network and cause other failures.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> c = Cluster(nodes=3)
        >>> _ = c.kubectl("create deployment web --image=nginx --replicas=2")
        >>> _ = c.kubectl("expose deployment web --port=80")
        >>> c.settle()
        True
        >>> _ = c.kubectl("run client --image=busybox -- sleep 86400")
        >>> c.settle()
        True
    """

    _internal = (
        "act",
        "ask",
        "await_answer",
        "get_terminal_state",
        "is_terminal_open",
        "hand_over_terminal",
        "image",
        "join_node",
        "lock",
        "make_whole",
        "new_token",
        "operator",
        "private_registry",
        "question_menu",
        "recipe",
        "run_etcdctl",
        "show_beside",
        "startup",
        "whereabouts",
    )
    # The call that creates the same cluster, if its arguments are simple enough to write down.
    recipe = ""
    has_terminal = True
    _report: ImportReport | None = None
    _terminal: TerminalSession | None = None

    def __init__(
        self,
        nodes: int | builtins.list[Any] = 3,
        *,
        etcd: int = 1,
        apiservers: int = 1,
        seed: int | str = 0,
        dns: bool = True,
        runtime: str = "containerd",
        scheduler_config: Document | None = None,
        store: str | None = None,
        epoch: datetime | None = None,
        controller_managers: int = 1,
        schedulers: int = 1,
        ip_families: Sequence[str] = ("IPv4",),
        control_plane: str | None = None,
    ) -> None:
        nodes, etcd = convert_numpy(nodes), convert_numpy(etcd)
        self.recipe = _format_recipe(locals())
        options = ClusterOptions(
            etcd,
            apiservers,
            dns,
            runtime,
            scheduler_config,
            store,
            controller_managers,
            schedulers,
            ip_families,
            control_plane,
        )
        # A cluster with custom nodes and no DNS starts without any add-ons.
        options.storage = dns or isinstance(nodes, int)
        world = World(seed, EPOCH_NS if epoch is None else from_datetime(epoch))
        with pause_gc():
            manifests = machines.build_node_manifests(nodes)
            build_cluster(world, manifests, options)
        if not control_plane and not are_hollow(manifests, options) and notices.is_called_by_user():
            provisioning.warn_about_reserved_labels(manifests)
        self._adopt(History(world))
        self.startup.is_own = notices.is_called_by_user() and not notices.is_called_back()
        if control_plane:
            # Like `kubeadm init`, return only when the control plane is ready.
            self.settle()
            self.startup.note_rest(world)
        else:
            self.startup.nodes = tuple(map(name_of, manifests))
            self.startup.deadline_ns = world.now + MAX_BOOT_NS

    @classmethod
    def from_dump(
        cls,
        source: Document | Sequence[Mapping[str, Any]] | Dump,
        *,
        epoch: datetime | None = None,
        scheduler_config: Document | None = None,
        seed: int | str = 0,
    ) -> Cluster:
        """Create a simulated copy of a cluster from a dump of its objects.

        Args:
            source: The path of a file that `kubelab save` or `kubectl get` wrote, or its data.
            epoch: The time at which the simulation starts. The default is the time of the dump.
            scheduler_config: A KubeSchedulerConfiguration, as a path, YAML text or a dictionary.
            seed: The seed for generated names, UIDs and tie-breaking.

        Returns:
            The running copy.

        Raises:
            ValueError: The dump cannot be read.

        Example:
            >>> import json
            >>> dump = json.loads(c.kubectl("get namespaces,nodes,pods -A -o json"))
            >>> len(Cluster.from_dump(dump).list("Node"))
            3
        """
        from kubelab.tools.imported import files
        from kubelab.tools.imported import state as imports
        from kubelab.tools.imported.report import ImportReport

        with pause_gc():
            state = imports.from_dump(
                files.load(source, strict.decode_strict), decoding.normalize_imported
            )
        world = World(seed, state.now if epoch is None else from_datetime(epoch))
        build_imported_cluster(world, state, config.read_configuration(scheduler_config))
        cluster = cls.__new__(cls)
        cluster._adopt(History(world))
        cluster._report = ImportReport(state.facts, strict.decode_strict)
        return cluster

    @property
    def imported(self) -> ImportReport | None:
        """A report of how this copy differs from the real cluster, or None if it was not imported.

        Example:
            >>> c.imported is None
            True
        """
        return None if self._report is None else self._report.bind_cluster(self)

    @classmethod
    def from_kubeconfig(
        cls, context: str = "", kubeconfig: str = "", *, configmaps: bool = False, **options: Any
    ) -> Cluster:
        """Read a real cluster and create a simulated copy. The real cluster is never modified.

        Args:
            context: The kubeconfig context. The default is the current context.
            kubeconfig: The path of the kubeconfig file. The default is the one that kubectl uses.
            configmaps: Whether to read the contents of ConfigMaps.
            **options: Further arguments for `from_dump`.

        Returns:
            The running copy.

        Raises:
            OSError: The cluster cannot be reached.
            ValueError: The kubeconfig or context is invalid.

        Example:
            >>> copy = Cluster.from_kubeconfig("staging")  # doctest: +SKIP
        """
        from kubelab.tools.imported import reader as reading
        from kubelab.tools.imported import server

        source = server.create_client(context, kubeconfig)
        return cls.from_dump(reading.read_cluster(source, configmaps=configmaps).dump, **options)

    @classmethod
    def follow(
        cls,
        context: str = "",
        kubeconfig: str = "",
        *,
        configmaps: bool = False,
        scheduler_config: Document | None = None,
    ) -> Cluster:
        """Watch a real cluster, without ever writing to it.

        All read-only methods and views work on the result. Call `fork` to get a copy that you can
        change, and `unfollow` to stop watching.

        For a followed cluster named `live`:

        - Time: The clock is the real cluster's, so `live.run(10)` takes ten seconds.
        - History: The Back button and `live.at(…)` go back to when you started following, or to the
          oldest change that is still kept.
        - Changes: Each change is one revision and one trace event from the actor `cluster`. The
          event's details include the writer and the real `resourceVersion`. A chapter names the
          writer if `managedFields` identify it. Otherwise, as for every deletion, it says "The
          cluster".
        - Scheduling decisions: Only the result is visible through the API, so kubelab evaluates all
          nodes again and marks the decision `recomputed`. In a cluster with more than 100 nodes,
          the real scheduler evaluates only a sample.
        - Lost connections: kubelab reports the outage and resumes each watch where it stopped. If
          that `resourceVersion` has expired, it lists the resource again and shows a gap.
        - Writes: Writes are rejected. `live.fork()` returns an independent copy that you can
          change, and `live.fork(event)` starts the copy at an earlier event.

        kubelab keeps at least the latest 20,000 changes, which take about 150 MB. `live.unfollow()`
        stops watching. Leases and custom resources are not watched, because no answer depends on
        their updates.

        Args:
            context: The kubeconfig context. The default is the current context.
            kubeconfig: The path of the kubeconfig file. The default is the one that kubectl uses.
            configmaps: Whether to read the contents of ConfigMaps.
            scheduler_config: A KubeSchedulerConfiguration, as a path, YAML text or a dictionary.

        Returns:
            A cluster that mirrors the real one.

        Raises:
            OSError: The cluster cannot be reached.
            ValueError: The kubeconfig or context is invalid.

        Example:
            >>> live = Cluster.follow("staging")  # doctest: +SKIP
        """
        from kubelab.tools.imported import follower, server, watcher
        from kubelab.tools.imported import reader as reading
        from kubelab.tools.imported import state as imports
        from kubelab.tools.imported.report import ImportReport

        source = server.create_client(context, kubeconfig)
        snapshot = reading.read_cluster(source, configmaps=configmaps)
        state = imports.from_dump(snapshot.dump)
        world = World(0, state.now)
        build_imported_cluster(
            world, state, config.read_configuration(scheduler_config), watched=True
        )
        cluster = cls.__new__(cls)
        history = follower.ClusterFollower(
            world, watcher.WatchRunner(source, snapshot), scheduler_config
        )
        cluster._adopt(history)
        cluster._report = ImportReport(state.facts, strict.decode_strict)
        cluster.settle()
        history.watches.start()
        follower.start_sync_thread(cluster)
        return cluster

    def _adopt(self, history: History) -> None:
        self.history = history
        self.lock = threading.RLock()
        self.etcd: Etcd = Etcd(history)
        self.etcd.track_call = partial(track_etcd_call, self)
        self.faults: Faults = Faults(self)
        self.startup = Startup(rest=(len(history.world.trace), history.world.now))
        self._acts: int | None = None
        self._condition = False
        self._tokens = 0

    # Time.

    def run_until(
        self,
        condition: str | Callable[[Cluster], object],
        timeout: float = 300,
        *,
        namespace: str | None = None,
    ) -> bool:
        """Advance the simulation until a condition is true.

        Args:
            condition: An object followed by a `kubectl wait --for` expression, or a function that
                takes the cluster. The function must not modify the cluster.
            timeout: How long to wait, in simulated seconds.
            namespace: The namespace, if the name does not include one. The default is `default`.

        Returns:
            True if the condition became true, or False if the timeout expired first.

        Raises:
            ValueError: The condition cannot be parsed.

        Example:
            >>> c.run_until("deployment/web condition=Available")
            True
        """
        with self.lock:
            if callable(condition):
                return self.history.run_until(lambda: self._evaluate_condition(condition), timeout)
            arguments.validate_text(condition, "condition", "pod/web condition=Ready")
            wanted = conditions.parse(condition, self.row_of)
            if namespace is not None:
                target = references.parse(self.moment(), condition.split()[0], namespace)
                wanted = wanted._replace(namespace=target.namespace)
            seen = [-1, False]

            def is_met() -> bool:
                moment = self.moment()
                if moment.revision != seen[0]:
                    obj = moment.find(wanted.kind, wanted.name, wanted.namespace)
                    seen[:] = [moment.revision, wanted.is_met(obj)]
                return bool(seen[1])

            return self.history.run_until(is_met, timeout, ("etcd-", "faults"))

    def _evaluate_condition(self, condition: Callable[[Cluster], object]) -> bool:
        """Evaluate a condition. Meanwhile, `get` and `list` read the store without a request."""
        self._condition = True
        try:
            return bool(condition(self))
        except ApiError as error:
            if error.code != 404:
                raise
            return False
        finally:
            self._condition = False

    def _find_retry_ns(self, last_event: int) -> int | None:
        return min(iter_retry_times(self, last_event), default=None)

    def _describe_failure_waits(self, *, with_recovery: bool) -> builtins.list[str]:
        from kubelab.cluster.failure_waits import describe_failure_waits

        waits = describe_failure_waits(self, with_recovery=with_recovery)
        return waits + super()._describe_failure_waits(with_recovery=with_recovery)

    # Requests.

    def act(self, target: str, verb: str, *args: Any) -> int:
        """Inject an event from the actor `you`, handle it, and return its ID."""
        with self.lock, self.history.batch_run():
            self.startup.check_clock(self.world)
            # A real program acts for itself.
            actor = target if target.startswith(OUTSIDE) else "you"
            if actor == "you" and not (verb == "ask" and args[1].method == "GET"):
                # The ending of this action's story will test the cluster as it was before.
                self.history.keep_within_reach()
            seq = self.history.inject(target, verb, *args, cause=self._acts, actor=actor)
            while self.world.handled != seq:
                self.history.step()
            self.startup.note_rest(self.world)
            return len(self.world.trace)

    def await_answer(self, token: int, minutes: int = 2, client: str = "you") -> Any:
        """Advance the simulation until the response to a call has arrived, and return it."""
        deadline = self.world.now + minutes * 60 * SECOND
        you = self.world.components[client]
        assert isinstance(you, UserClient)
        while token not in you.answers:
            due = self.world.next_time()
            if due is None or due > deadline:
                why = self.trouble or ("is the API server stopped (c.faults.start('apiserver-1'))?")
                long = "two" if minutes == 2 else minutes
                raise TimeoutError(f"no answer within {long} minutes of virtual time: {why}")
            self.history.step()
        self.startup.note_rest(self.world)
        return you.answers.pop(token)

    def new_token(self) -> int:
        """Return a unique number that matches a call with its response."""
        self._tokens += 1
        return self._tokens

    @track_user_calls
    def request(
        self, method: str, path: str, body: object = None, headers: Mapping[str, str] | None = None
    ) -> Response:
        """Send an HTTP request to the API server.

        Args:
            method: The HTTP method.
            path: The path, including any query string.
            body: The request body, usually a dictionary.
            headers: The request headers.

        Returns:
            The response, with `status`, `headers` and `body`. The body is a `Watch` for
            `watch=true`, and a `Stream` for a followed log or an upgraded connection.

        Raises:
            TimeoutError: The API server did not respond.

        Example:
            >>> c.request("GET", "/api/v1/namespaces/default/pods/client").status
            200
        """
        return self.ask(make_request(method, path, body, headers))

    def ask(self, request: Request, *, is_outside: bool = False) -> Response:
        """Send a prepared request (see `request`), which may come from a real program."""
        with self.lock, self.history.batch_run():
            client = "you"
            if is_outside and not self.history.followed:
                from kubelab.api.client import outside

                client = outside.identify_client(self.world, request)
                if client not in self.world.components:
                    self.act("you", "attach", outside.OutsideProgram, client)
            if not is_outside:
                self.startup.prepare_request(self, request)
            token = self.new_token()
            watch = routes.is_watch(request)
            stream = not watch and is_streaming_request(request)
            self.act(client, "ask", token, request, watch or stream)
            response: Response = self.await_answer(token, client=client)
            if response.status == 503 and self.trouble and not self.history.followed:
                # A refused connection would hide that the user's own etcd is the cause.
                raise TimeoutError(f"the API server did not answer: {self.trouble}")
            if (watch or stream) and response.ok and response.body is None:
                body = (Stream if stream else Watch)(self, token, client)
                return response._replace(body=body)
            return response

    def _call(
        self,
        method: str,
        path: str,
        body: object = None,
        headers: Mapping[str, str] | None = None,
        warnings: WarningPrinter | None = None,
    ) -> Any:
        response = self.request(method, path, body, headers)
        printer = warnings or WarningPrinter(sys.stderr.write)
        printer.read_header(response.headers.get("Warning", ""))
        if warnings is None:
            printer.flush()
        if not response.ok:
            raise ApiError(response.body)
        return response.body

    @track_user_calls
    def apply(self, manifest: Document | Sequence[Mapping[str, Any]]) -> results.ApplyResult:
        """Create or update objects, as `kubectl apply` does.

        Args:
            manifest: The path of a file or a folder, YAML text, a dictionary or a list of
                dictionaries.

        Returns:
            The objects as the API server stored them.

        Raises:
            ApiError: An object was rejected. The other objects are still applied.

        Example:
            >>> c.apply("{apiVersion: v1, kind: Namespace, metadata: {name: shop}}")[0]["kind"]
            'Namespace'
        """
        with self.lock:
            objects = patcher.load_manifest(manifest)
            for obj in objects:
                patcher.check_kind(self._call, obj, objects)
            applied, failed = results.ApplyResult(), None
            warnings = WarningPrinter(sys.stderr.write)
            call = partial(self._call, warnings=warnings)
            for obj in objects:
                before, self._acts = self._acts, None
                self._acts = self.act("you", "act", *patcher.describe_apply(obj))
                try:
                    applied.add(*patcher.apply_object(call, obj, patcher.MAX_DISCOVERY_ATTEMPTS))
                except ApiError as error:
                    failed = failed or error
                finally:
                    self._acts = before
            warnings.flush()
            if failed is not None:
                raise failed
            return applied

    @track_user_calls
    def get(self, kind: NameOrObject, name: str | None = None, namespace: str = "default") -> Obj:
        """Get an object from the API server.

        Args:
            kind: A kind such as `Pod` or `deploy`, a reference such as `pod/web`, or an object.
            name: The name of the object, unless `kind` includes it.
            namespace: The namespace. It is ignored for cluster-scoped kinds.

        Returns:
            The object, as a read-only dictionary. `kubelab.editable` makes a copy that you can
            change.

        Raises:
            ApiError: The object or its kind does not exist.

        Example:
            >>> c.get("deployment/web")["spec"]["replicas"]
            2
            >>> c.get("Service", "kube-dns", namespace="kube-system")["spec"]["clusterIP"]
            '10.96.0.10'
        """
        if name is None and isinstance(kind, str) and kinds.resolve(kind):
            raise ValueError(
                f"expected a kind and a name, as in 'pod/web', got only {kind!r}; "
                f"for all objects of a kind, write c.list({kind!r})"
            )
        kind, name, namespace = self.moment().resolve_reference(kind, name, namespace)
        if self._condition:
            return self.moment().get(kind, name, namespace)
        body: Obj = self._call("GET", self._get_object_path(kind, name, namespace))
        return body

    @track_user_calls
    def list(
        self, kind: str, namespace: str | None = None, selector: str | dict[str, str] | None = None
    ) -> results.ListResult:
        """List the objects of a kind.

        Args:
            kind: A kind such as `Pod` or `deploy`.
            namespace: The namespace. The default is all namespaces.
            selector: A label selector, as a string or a dictionary.

        Returns:
            The objects. A notebook displays them as `kubectl get` does, and `to_pandas` returns
            the columns of `kubectl get -o wide`.

        Raises:
            ApiError: The kind does not exist or the selector is invalid.

        Example:
            >>> len(c.list("Pod", selector="app=web"))
            2
        """
        row = self.row_of(kind)
        if isinstance(namespace, str) and SELECTOR_SIGNS.intersection(namespace):
            self._warn_about_selector(kind, namespace)
        if self._condition:
            return build_list(row, self.moment().list(row, namespace, selector), self.world.now)
        path = build_url(
            row, "" if namespace is None else escape_path_segment(namespace, "namespace")
        )
        chosen = format_label_selector(selector)
        body = self._call("GET", f"{path}?labelSelector={chosen}" if chosen else path)
        head = {"apiVersion": row.api_version, "kind": row.kind}
        return build_list(row, (Obj({**head, **item}) for item in body["items"]), self.world.now)

    def _warn_about_selector(self, kind: str, text: str) -> None:
        self.caches.of(notices.Notices).show(
            "list",
            f"Warning: list() takes {text!r} as a namespace, but it looks like a label "
            f"selector. For a selector, write list({kind!r}, selector={text!r}).",
        )

    @track_user_calls
    def delete(
        self, kind: NameOrObject, name: str | None = None, namespace: str = "default"
    ) -> Obj:
        """Delete an object. Its dependents are deleted in the background.

        Args:
            kind: A kind such as `Pod` or `deploy`, a reference such as `pod/web`, or an object.
            name: The name of the object, unless `kind` includes it.
            namespace: The namespace. It is ignored for cluster-scoped kinds.

        Returns:
            The API server's response: the object or a Status.

        Raises:
            ApiError: The object does not exist or cannot be deleted.

        Example:
            >>> _ = c.delete("pod/client")
        """
        kind, name, namespace = self.moment().resolve_reference(kind, name, namespace)
        options = {"propagationPolicy": "Background"}
        body: Obj = self._call("DELETE", self._get_object_path(kind, name, namespace), options)
        return body

    @track_user_calls
    def add_nodes(
        self,
        count: int = 1,
        *,
        like: str = "",
        cpu: str | float | None = None,
        memory: str | int | None = None,
        zone: str = "",
        labels: Mapping[str, str] | None = None,
    ) -> tuple[str, ...]:
        """Add nodes, which join the cluster as the simulation advances.

        Args:
            count: The number of nodes.
            like: The name of the node to copy, with its labels and taints. The default is the first
                worker node, of which only the size is copied if you pass `zone` or `labels`.
                Labels that a kubelet may not set, such as roles, are never copied.
            cpu: The CPU capacity, if it should differ from that of the copied node.
            memory: The memory capacity, if it should differ from that of the copied node.
            zone: The value of the label `topology.kubernetes.io/zone`.
            labels: Labels for the nodes.

        Returns:
            The names of the new nodes.

        Raises:
            ApiError: The node named by `like` does not exist.
            ValueError: `cpu` or `memory` is not a positive quantity, or a label is invalid.

        Example:
            >>> c.add_nodes(2)
            ('node-4', 'node-5')
            >>> c.add_nodes(1, zone="b", labels={"disk": "ssd"})
            ('node-6',)
        """
        if like:
            self.startup.wait_for_nodes(self)
        return provisioning.add_nodes(
            self, count, like, cpu=cpu, memory=memory, zone=zone, labels=labels
        )

    def join_node(self, manifest: Mapping[str, Any]) -> None:
        """Add a machine that registers itself as the given Node."""
        provisioning.join_node(self, manifest)

    def add_machine(self, name: str = "", *, like: str = "") -> str:
        """Add a machine that you can then turn into a node with `kubeadm join`.

        Args:
            name: The host name. The default is the next free node name.
            like: The name of the node whose hardware to copy.

        Returns:
            The host name, for use with `shell`.

        Raises:
            ApiError: The node named by `like` does not exist.
            ValueError: The cluster does not use kubeadm, or the name is invalid or taken.

        Example:
            >>> Cluster(nodes=1, control_plane="kubeadm").add_machine("worker")
            'worker'
        """
        return provisioning.add_machine(self, name, like)

    def add_node_group(
        self,
        name: str,
        min_nodes: int = 0,
        max_nodes: int = 3,
        *,
        cpu: str | float = 4,
        memory: str | int = "8Gi",
        zone: str = "",
        labels: Mapping[str, str] | None = None,
        taints: Iterable[str] = (),
        resources: Mapping[str, str | float] | None = None,
    ) -> None:
        """Add a node group that the cluster autoscaler grows and shrinks.

        Args:
            name: The name of the group. An existing group with this name is replaced.
            min_nodes: The minimum number of nodes.
            max_nodes: The maximum number of nodes.
            cpu: The CPU capacity of each node.
            memory: The memory capacity of each node.
            zone: The topology zone of the nodes.
            labels: Labels for the nodes.
            taints: Taints in kubectl's syntax, such as `gpu=yes:NoSchedule`.
            resources: Extended resources of each node.

        Raises:
            ValueError: An argument is invalid.

        Example:
            >>> c.add_node_group("large", max_nodes=5, cpu=16, memory="64Gi")
        """
        shape = {"cpu": cpu, "memory": memory, **(resources or {})}
        bounds = min_nodes, max_nodes
        provisioning.add_node_group(self, name, bounds, shape, zone, labels or {}, taints)

    def set_metric(
        self,
        what: NameOrObject,
        metric: str,
        value: str | float | None,
        namespace: str = "default",
        **labels: str,
    ) -> None:
        """Set a custom or external metric, for example to drive a HorizontalPodAutoscaler.

        The first call installs an adapter that serves the metrics APIs.

        Args:
            what: The object, such as `pod/web`. External metrics belong to a namespace, such as
                `namespace/shop`.
            metric: The name of the metric.
            value: A number or a quantity, or None to remove the metric.
            namespace: The namespace of the object.
            **labels: Labels that distinguish several series of the same metric.

        Raises:
            ApiError: The object does not exist.

        Example:
            >>> c.set_metric("pod/client", "requests", 200)
        """
        provisioning.set_metric(self, references.to_text(what), metric, value, namespace, labels)

    def _get_object_path(self, kind: str, name: str, namespace: str) -> str:
        """Return the URL path of an object, or raise ValueError if its name is invalid."""
        row, name = self.row_of(kind), escape_path_segment(name, "name")
        return build_url(
            row, escape_path_segment(namespace, "namespace") if row.namespaced else "", name
        )

    # Pods, nodes, extensions and views.

    def whereabouts(self, pod: NameOrObject, namespace: str | None = None) -> tuple[str, str, str]:
        """Return the namespace, name and node of a pod, and prepare the node to run programs.

        For the external host `internet`, the namespace and name are empty.
        """
        if pod == podclient.OUTSIDE:
            return "", "", podclient.OUTSIDE
        moment, pod = self.moment(), references.to_text(pod)
        _, namespace, name = references.resolve_pod(moment, pod, namespace)
        try:
            pod_object = moment.get("Pod", name, namespace)
        except ApiError as error:
            message = error.status["message"] + references.suggest_pod(moment, namespace, name)
            raise ApiError(Obj(error.status, message=message)) from None
        node = get(pod_object, "spec", "nodeName", default="")
        if not node:
            raise ValueError(f"pod {pod} has not been scheduled yet; call c.settle() first")
        self.make_whole(node)
        return namespace_of(pod_object), name_of(pod_object), node

    def make_whole(self, node: str) -> None:
        """Give a hollow node its own kubelet and runtime (`node/kubelet/hollow/on_demand.py`)."""
        self.refuse_watched()
        fleet = self.world.components.get(SHARED)
        if isinstance(fleet, OnDemandNodes) and fleet.makes(f"kernel/{node}"):
            self.act(SHARED, "make", node)
            self.history.run(fleet.whole_seconds)

    @property
    def scheduler(self) -> SchedulerClient:
        """A client that explains the scheduler's decisions and adds plugins.

        Example:
            >>> c.scheduler.explain("pod/client").node
            'node-...'
        """
        return SchedulerClient(self)

    @property
    def load(self) -> LoadClient:
        """Sends traffic through the cluster and measures the results.

        Example:
            >>> c.load.start("http://web/", rps=200)
            >>> c.run(10)
            >>> c.load.stats().errors
            0
        """
        from kubelab.addons.load.client import LoadClient

        return LoadClient(self, partial(_find_entry_address, self))

    @property
    def dns(self) -> podclient.DnsClient:
        """A client that looks up names from inside a pod.

        Example:
            >>> c.dns.resolve("web", pod="client").rcode
            'NOERROR'
        """
        return podclient.DnsClient(self)

    @suggest_usage("'deploy/web', URL", "'internet', URL")
    def curl(
        self,
        pod: NameOrObject,
        url: str,
        *,
        namespace: str | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Exchange:
        """Send an HTTP request from inside a pod.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its running pods.
            namespace: The namespace, if the name does not include one. The default is `default`.
            url: The URL. To request it from outside the cluster, pass `internet` as the pod.
            headers: Headers to send, such as `{"Host": "shop.example.com"}` for an Ingress.

        Returns:
            The response and the hops that the request took. A failed request sets `error` instead
            of raising an exception.

        Raises:
            ApiError: The pod does not exist.
            ValueError: The pod has not been scheduled.

        Example:
            >>> c.curl("pod/client", "http://web").status
            200
        """
        result = podclient.curl(self, pod, url, namespace, podclient.build_options(headers))
        return mark_failed_request(result)

    @suggest_usage("'deploy/web', HOST, PORT")
    def connect(
        self,
        pod: NameOrObject,
        address: str,
        port: int,
        protocol: str = "TCP",
        *,
        namespace: str | None = None,
    ) -> Exchange:
        """Open a connection, or send a datagram, from inside a pod.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its running pods.
            namespace: The namespace, if the name does not include one. The default is `default`.
            address: A host name or IP address.
            port: The destination port.
            protocol: `TCP`, `UDP` or `SCTP`.

        Returns:
            The result and the hops that the packets took. A failed connection sets `error`.

        Raises:
            ApiError: The pod does not exist.
            ValueError: The port or protocol is invalid.

        Example:
            >>> c.connect("pod/client", "web", 80).pod
            'default/web-...'
        """
        result = podclient.connect(self, pod, address, port, protocol, namespace)
        return mark_failed_request(result)

    def shell(self, node: str, command: str) -> str:
        """Run a shell command as root on a node.

        Args:
            node: The name of the node.
            command: The command line.

        Returns:
            The output of the command.

        Raises:
            ValueError: The node does not exist or is powered off.

        Example:
            >>> c.shell("node-1", "echo hello").strip()
            'hello'
        """
        return Text(podclient.run_node_command(self, node, command))

    def add_image(self, name: str, program: type | Document) -> None:
        """Define a container image with a YAML description or a Python class.

        A description lists the image's ports, routes, calls and costs, and contains no code. Its
        fields are listed in `docs/reference/own-images.md`.

        A class needs `start(self, process)`. It can also define `timer(self, process, name)`,
        `signal(self, process, name)` and `request(self, process, port, protocol, payload)`. The
        `process` has the methods `log`, `listen`, `after` and `exit`.

        Args:
            name: The name of the image. It matches any tag, unless it includes a tag and `program`
                is a description.
            program: A description, as a path, YAML text or a dictionary. It can also be a class, of
                which each container gets its own instance.

        Raises:
            ValueError: The name or the description is invalid. The message includes the line.
            TypeError: `program` is neither a description nor a class with a `start` method.

        Example:
            >>> c.add_image("hello", '''
            ... ports: [8080]
            ... routes:
            ... - {path: /, body: "Hello from {{ pod.name }}"}
            ... ''')
            >>> _ = c.kubectl("run hello --image=hello --port=8080 --expose")
            >>> _ = c.settle()
            >>> c.curl("client", "http://hello:8080").body
            'Hello from hello'

            >>> class Greeter:
            ...     def start(self, process):
            ...         process.log("hello")
            >>> c.add_image("greeter", Greeter)
            >>> _ = c.kubectl("run greeter --image=greeter")
            >>> _ = c.settle()
            >>> c.kubectl("logs greeter").strip()
            'hello'
        """
        from kubelab.node.runtime.custom_images import description

        self.refuse_watched()
        if isinstance(program, (str, Path, Mapping)):
            reference = _parse_image_reference(name, "name")
            key = reference.full if reference.tag else reference.repository
            self.act("you", "push_image", key, description.load(program))
            return
        if not isinstance(program, type) or not callable(getattr(program, "start", None)):
            raise TypeError(
                "program must be an image description or a class with a start(self, process) "
                f"method, got {program!r}"
            )
        head, slash, last = arguments.validate_text(name, "name", "mine").rpartition("/")
        bare = head + slash + last.partition(":")[0]
        if any(
            images.parse(key).last == bare.rpartition("/")[2]
            for key in store.added_images(self.world)
        ):
            raise ValueError(f"{bare} is already a described or built image; choose another name")
        for component in ("you", *self._get_runtime_names()):
            self.act(component, "add_program", bare, program)

    def build_image(
        self,
        tag: str,
        folder: str | Path = ".",
        *,
        dockerfile: str = "Dockerfile",
        build_args: Mapping[str, str] | None = None,
        target: str = "",
        load: bool = False,
    ) -> BuildReport:
        """Build an image from a Dockerfile, and put it in a registry that all nodes can pull from.

        Static sites on nginx or httpd serve their own files, and Flask and `http.server` apps
        really run. For other programs, a stand-in answers on the exposed ports.

        An app's Python code runs in this process, with your permissions. This is not a sandbox, so
        build only code that you trust.

        A stand-in listens on the ports in `EXPOSE`, and on those that a variable such as `PORT` or
        an option such as `--port` sets. A Service or a probe with another port is refused. If the
        Dockerfile has neither `EXPOSE` nor `PORT`, the stand-in follows the pod's manifest instead.

        The result's `defects` list packages such as Flask that the Dockerfile never installs, which
        would fail on a real cluster. An unfamiliar base image, installer or dependency turns that
        check off.

        With `load=True`, hollow nodes and nodes that join later do not get the image.

        Multi-stage builds work, as does `COPY` with wildcards, here-documents, `--from`, `--chown`
        and `--chmod`. The result lists each step that was skipped, such as `ONBUILD` or an `ADD` of
        a URL or an archive. `HEALTHCHECK` has no effect, and `VOLUME` only creates the directory.
        `RUN` has the simulated shell's commands for files, text and users, and skips other
        programs, such as `pip` and `apt`. A step that fails ends the build, unless a skipped
        command or a missing file of the base image could explain the failure.

        `.dockerignore` and `Dockerfile.dockerignore` are honored. Virtual environments, `.git`,
        `node_modules`, `__pycache__`, `.ipynb_checkpoints`, links to directories and links that
        lead out of the folder are never copied. A file is executable if it starts with `#!`.

        Args:
            tag: The name of the image, such as `myapp:1`.
            folder: The folder with the Dockerfile and the files that it copies.
            dockerfile: The path of the Dockerfile, relative to `folder`.
            build_args: Values for the Dockerfile's ARG instructions.
            target: The name of the stage to build. The default is the last stage.
            load: Whether to also copy the image onto the running nodes, as `minikube image load`
                does. Pods with `imagePullPolicy: Never` need this.

        Returns:
            A report with the attributes `program` (what containers will run), `skipped` (the steps
            that were not simulated) and `warnings`. Its `defects` are the warnings that the image
            would fail on a real cluster, which are also printed to stderr.

        Raises:
            ValueError: The tag or the Dockerfile is invalid, or the image is too large. The message
                includes the line of the Dockerfile.

        Example:
            >>> from pathlib import Path
            >>> _ = Path("index.html").write_text("My site")
            >>> _ = Path("Dockerfile").write_text("FROM nginx\\nCOPY . /usr/share/nginx/html")
            >>> c.build_image("site:1", ".").program
            'nginx'
            >>> _ = c.kubectl("run site --image=site:1 --port=80 --expose")
            >>> _ = c.settle()
            >>> c.curl("client", "http://site").body
            'My site'
        """
        from kubelab.node.programs.custom import builder

        self.refuse_watched()
        reference = _parse_image_reference(tag, "tag")
        if not isinstance(folder, (str, Path)):
            raise TypeError(f"folder must be a path, got {folder!r}")
        if not isinstance(target, str):
            raise TypeError(f"target must be the name of a stage, got {target!r}")
        if not isinstance(build_args, (Mapping, type(None))):
            raise TypeError(f"build_args must be a dictionary, got {build_args!r}")
        if not isinstance(load, bool):
            raise TypeError(f"load must be True or False, got {load!r}")
        values = {name: str(value) for name, value in (build_args or {}).items()}
        file = arguments.validate_text(dockerfile, "dockerfile", "Dockerfile")
        added = store.added_images(self.world)
        image, report = builder.build_image(
            tag, Path(folder).expanduser(), file, values, target, added
        )
        self.act("you", "push_image", reference.full, image)
        sys.stderr.write(report._format_defects())
        if load and (others := provisioning.load_image(self, reference.full)):
            warning = (
                f"the image was not loaded onto {others} of the nodes, which are down or hollow"
            )
            report = dataclasses.replace(report, warnings=(*report.warnings, warning))
        return report

    def _get_runtime_names(self) -> builtins.list[str]:
        """Return the names of all container runtimes, including the one for hollow nodes."""
        shared = isinstance(self.world.components.get(SHARED), HollowNodes)
        names = [name for name in self.world.components if name.startswith("runtime/")]
        return [*names, SHARED] if shared else names

    def add_operator(self, name: str, program: type, *, lease: str = "") -> None:
        """Run a Python class as a controller.

        The attribute `kinds` lists the kind to reconcile, followed by any other kinds that the
        class reads or creates. `reconcile(self, api, key)` is called whenever an object changes.
        `api` has the methods `get`, `list`, `create`, `patch`, `update`, `delete` and `enqueue`.

        Args:
            name: The name of the controller. An existing controller with this name is replaced.
            program: The class.
            lease: A Lease for leader election. Of the controllers that share it, only one is
                active.

        Raises:
            TypeError: The class lacks `kinds` or `reconcile`.

        Example:
            >>> class Labeler:
            ...     kinds = ("Service",)
            ...     def reconcile(self, api, key):
            ...         if service := api.get("Service", key):
            ...             api.patch(service, {"metadata": {"labels": {"seen": "yes"}}})
            >>> c.add_operator("labeler", Labeler)
            >>> _ = c.settle()
            >>> c.get("service/web")["metadata"]["labels"]["seen"]
            'yes'
        """
        if wrong := validate_controller(program):
            raise TypeError(wrong)
        self.act("you", "operate", f"operator/{name}", program, lease)

    def replace(self, name: str, program: type | None) -> None:
        """Run your own class in the place of a built-in component. See `kubelab.diy`.

        The class stays in place through forks, crashes and restarts. If it makes a mistake, such as
        raising an exception, you get a message with the line, and the cluster keeps running.

        Most components keep their names for faults, as in `c.faults.stop("scheduler")`. A kubelet
        is replaced on every node, including nodes that join later. The three controllers run in a
        process of their own, `operator/<class name>`, and the controller manager is restarted
        without the built-in one.

        `print` writes to the component's log, which `diy.logs(c)` returns. It keeps up to 1,000
        lines or 50,000 characters of each call.

        Args:
            name: `replicaset`, `scheduler`, `kubelet`, `endpoints`, `proxy`, `dns`, `node`,
                `store`, `apiserver` or `raft`.
            program: A class that extends the matching base class, such as `diy.Scheduler`, or None
                to restore the built-in component.

        Raises:
            ValueError: The name is unknown.
            TypeError: The class has the wrong base class or lacks a required method.

        Example:
            >>> from kubelab import diy
            >>> class FirstNode(diy.Scheduler):
            ...     def schedule(self, pod, nodes):
            ...         return nodes[0]["metadata"]["name"]
            >>> c.replace("scheduler", FirstNode)
            >>> _ = c.kubectl("run mine --image=nginx")
            >>> _ = c.settle()
            >>> c.get("pod/mine")["spec"]["nodeName"]
            'node-1'
        """
        # Imported lazily, so that other clusters do not load the labs.
        from kubelab.learn.diy.replacing import replace_component

        replace_component(self, name, program)

    @property
    def question_menu(self) -> QuestionMenuLike:
        """The What if… questions that the workbench offers."""
        from kubelab.learn.whatif import menu

        return menu

    def show_beside(self, fork: Cluster) -> View:
        """Open the comparison that the Side by side button of a fork's view shows."""
        from kubelab import views

        return views.side_by_side(self, fork)

    def run_etcdctl(self, line: str) -> tuple[str, int]:
        """Run a view's etcdctl command without a terminal, and return its output and status."""
        from kubelab.tools.etcdctl.standalone import run_line

        return run_line(self.history, line)

    def add_plugin(self, plugin: type, weight: int = 1) -> None:
        """Add your own plugin to the scheduler. See `c.scheduler.add_plugin` for details.

        Args:
            plugin: A class with a method such as `score(self, cycle, node)` or `filter(self, cycle,
                node)`.
            weight: The factor by which its scores are multiplied.

        Raises:
            TypeError: `plugin` is not a class.

        Example:
            >>> class Pack:
            ...     def score(self, cycle, node):
            ...         return min(100, 10 * len(node.pods))
            >>> c.add_plugin(Pack, weight=5)
        """
        self.scheduler.add_plugin(plugin, weight)

    def add_private_registry(self, host: str, user: str, password: str) -> None:
        """Require credentials for pulling images from a registry.

        Pods provide them in a Secret, which `kubectl create secret docker-registry` creates.

        Args:
            host: The host name of the registry.
            user: The user name to require.
            password: The password to require.

        Example:
            >>> c.add_private_registry("registry.example.com", "ann", "secret")
        """
        arguments.validate_text(host, "host", "registry.example.com")
        for word, value in (("user", user), ("password", password)):
            arguments.validate_text(value, word)
        for component in ("you", *self._get_runtime_names()):
            self.act(component, "close_registry", host, f"{user}:{password}")

    def write_file(self, node: str, path: str, text: str | None) -> None:
        """Write or delete a file on a node.

        A Pod manifest in `/etc/kubernetes/manifests` becomes a static pod.

        Args:
            node: The name of the node.
            path: The absolute path of the file.
            text: The contents, or None to delete the file.

        Raises:
            ValueError: The node does not exist or the path is not absolute.

        Example:
            >>> c.write_file("node-1", "/etc/motd", "Welcome")
            >>> c.shell("node-1", "cat /etc/motd")
            'Welcome'
        """
        self.make_whole(node)
        if f"runtime/{node}" not in self.world.components:
            raise ValueError(f"there is no node {node!r}")
        if not arguments.validate_text(path, "path", "/etc/motd").startswith("/"):
            raise ValueError(f"path must be absolute, got {path!r}")
        if text is not None and not isinstance(text, str):
            raise TypeError(f"text must be a string, or None to delete the file, got {text!r}")
        self.act(f"runtime/{node}", "write_file", path, text)

    @track_user_calls
    def kubectl(self, args: str | builtins.list[str]) -> str:
        """Run a kubectl command on this cluster, as the user whom its flags and context select.

        The cluster has its own kubeconfig, which it shares with the terminal. At first, its only
        user is the administrator. In a lesson's checks, only a flag selects another user.

        On a new cluster, `get nodes` waits up to two simulated seconds for the nodes to be Ready,
        whereas `step` follows the boot. It does not wait after a fault, or in `terminal` with
        `pause=0`.

        Args:
            args: The arguments, as a command line or a list.

        Returns:
            The standard output.

        Raises:
            KubectlError: The command failed. The exception contains its error output.

        Example:
            >>> print(c.kubectl("get deployments -o name"), end="")
            deployment.apps/web
        """
        from kubelab.tools.kubectl import commands, python_client, results
        from kubelab.tools.kubectl.errors import KubectlError

        if not isinstance(args, (str, list, tuple)):
            raise TypeError(f"args must be a string or a list of strings, got {args!r}")
        # kubelab's own commands must work whichever context the user has chosen.
        with python_client.as_administrator(not notices.is_called_by_user()):
            try:
                return results.CommandOutput(commands.run(self, args))
            except KubectlError as error:
                error.list_hints = partial(_advise_on_kubectl, self, args, error.stderr)
                raise

    def terminal(
        self,
        script: str,
        *,
        pause: float = 1,
        timeout: float = 900,
        echo: bool = False,
        files: str | Path | Mapping[str, str] | None = None,
    ) -> TerminalOutput:
        """Type a script into a simulated bash that has kubectl, curl and the usual text tools.

        The shell keeps its files, variables, aliases, working directory and background jobs between
        calls, and a fork gets a copy of them. A command that never ends, such as `kubectl get -w`,
        is interrupted after 30 simulated seconds, and the script continues.

        Args:
            script: The lines to type. Lines after `kubectl exec -it` or `ssh` go to that shell.
            pause: The simulated seconds that pass before each command.
            timeout: The simulated seconds after which any one command is interrupted.
            echo: Whether to include each prompt and command in the output.
            files: Files to copy into the working directory first, as the path of a real file or
                directory, or as a dictionary of paths and texts.

        Returns:
            The standard output and standard error as one string. Its `status` attribute is the exit
            status of the last command. A command that fails does not raise an exception.

        Raises:
            ValueError: An argument is invalid, or the script or the files are too large.

        Example:
            >>> print(c.terminal("k get pods -l app=web --no-headers | wc -l"), end="")
            2
        """
        if not isinstance(script, str):
            raise arguments.WrongType(f"script must be a string such as 'ls', got {script!r}")
        arguments.validate_number(pause, "pause")
        arguments.validate_number(timeout, "timeout")
        arguments.validate_flag(echo, "echo")
        if files is not None:
            self.terminal_session.copy_files(files)
        # Generated code passes `pause=0`, and has to keep the timing of what it repeats.
        is_own = pause > 0 and notices.is_called_by_user()
        if is_own and files is None:
            self.terminal_session.advise_on_real_files(script, is_magic=False)
        with self.startup.track_call(self) if is_own else nullcontext():
            return self.terminal_session.run(
                script, pause=pause, timeout=timeout, echo=echo, explains=True
            )

    @property
    def terminal_session(self) -> TerminalSession:
        """The shell behind `terminal`, the `%%terminal` magic and the terminal widget.

        Example:
            >>> _ = c.terminal("echo hello > greeting.txt")
            >>> c.terminal_session.read_file("greeting.txt")
            'hello\\n'
        """
        from kubelab.tools.terminal.session import TerminalSession

        self.refuse_watched()
        if self._terminal is None:
            self._terminal = TerminalSession(self)
        return self._terminal

    @property
    def is_terminal_open(self) -> bool:
        """Whether `terminal_session` has been created."""
        return self._terminal is not None

    def get_terminal_state(self) -> object:
        """Return `terminal_session.get_state()`, without creating the session."""
        return None if self._terminal is None else self._terminal.get_state()

    def hand_over_terminal(self) -> Cluster:
        """Move the terminal to the cluster that it has switched to, and return that cluster."""
        session = self.terminal_session
        assert isinstance(session.cluster, Cluster)
        self._terminal, session.cluster._terminal = None, session
        return session.cluster

    def serve(self, port: int = 0, **options: Any) -> Server:
        """Serve the Kubernetes API in a background thread, for real clients such as kubectl.

        A cluster has one server, so a second call stops the first.

        A served cluster discards old events. `keep_events` must be at least 1,000.

        Objects and files are never discarded. These records go together with the events of their
        time:

        - Container logs, except for the last 5,000 lines. Each log is also cut to 10 MiB, the
          kubelet's default.
        - The scheduler's decisions for deleted pods.
        - The statistics of a load, except for its last 15 minutes. The reports of `hey` and `ab`
          still cover the whole run.

        `c.at`, `c.changes`, `c.fork` and `c.rewind` raise `ValueError` for a discarded point. The
        remaining events keep their IDs.

        Args:
            port: The port on the loopback interface. The default is a free port.
            **options: `speed` is the simulation speed as a multiple of real time, or None for the
                maximum. `kubeconfig` is the path of the file to write. `http=True` disables TLS,
                and `host` is the address to listen on. `keep_events` is the number of recent events
                to keep while serving: 500,000 by default, or None for the whole history.

        Returns:
            The server, with `url`, `kubeconfig`, `context` and `stop()`.

        Raises:
            OSError: The port is not available, or the kubeconfig cannot be written.
            ValueError: The kubeconfig is invalid or locked.
            RuntimeError: Python is running in a browser.

        Example:
            >>> server = c.serve()
            >>> server.url
            'https://127.0.0.1:...'
            >>> server.stop()
        """
        from kubelab.cluster.dashboard import create_dashboard
        from kubelab.tools.kubectl.selection import ServedTokens
        from kubelab.tools.serve import serve
        from kubelab.tools.standins.sockets import ServedWorkstation

        arguments.check_integer(port, "port", 0, 65535)

        # Each server has a clock, so a second one would double the speed.
        running = self.caches.of(ExitStack)
        running.close()
        server = serve(self, port, **options)
        running.callback(server.stop)
        self.history.is_served = True
        self.caches.of(ServedTokens)[server.url] = server.token
        server.cleanups.callback(setattr, self.history, "is_served", False)
        ServedWorkstation(server, create_dashboard(server, server.context)).add_endpoints()
        return server

    @track_user_calls
    def diagnose(self, what: NameOrObject | None = None, namespace: str = "") -> Answer:
        """Find the root cause of an object's problem, and what would fix it, as `kubelab why` does.

        The answer says what is only inferred or unknown. Its tests, such as requests to a Service,
        run on a copy, so the cluster does not advance.

        Without an object, it lists everything that is wrong, the worst first, and shows who calls
        whom. With one, it begins with the findings about that object, and then examines these:

        - Any object: Its status, conditions and Events. Only in a simulated cluster: The reasons
          that components have recorded, and whether the control plane and the nodes are up.
        - Pod: A scheduling cycle, if it is Pending. Only in a simulated cluster: Its log and open
          ports, a DNS lookup, its recent requests, and the Services that select it.
        - Workload: One pod for each problem, a dry run of a missing pod, and whether a rollout
          would finish with `maxUnavailable: 1`. Only in a simulated cluster: If all pods are ready,
          the traffic of one of them.
        - Service: Its selector, its pods and their declared ports. Only in a simulated cluster:
          Connections to its endpoints, and to the Service from up to 12 pods, 12 nodes and outside
          the cluster; lookups of its name.
        - Ingress: Its address and its backend Services. Only in a simulated cluster: An HTTP
          request for each path.

        Args:
            what: The object, as `deployment/web` or `deployment/shop/web`. A name without a kind is
                a pod.
            namespace: The namespace, if the name does not include one. The default is `default`,
                or all namespaces if there is no object.

        Returns:
            The diagnosis, which displays as text or, without an object, as a picture of the apps.

        Raises:
            ApiError: The object does not exist.

        Example:
            >>> _ = c.kubectl("cordon node-1 node-2 node-3")
            >>> _ = c.kubectl("run job --image=nginx")
            >>> _ = c.settle()
            >>> "cordon" in str(c.diagnose("pod/job"))
            True
        """
        from kubelab.tools.oncall.diagnosis import diagnose
        from kubelab.tools.oncall.findings import list_findings

        if what is None:
            return list_findings(
                self, namespace and arguments.validate_text(namespace, "namespace")
            )
        reference = arguments.validate_text(references.to_text(what), "what", "shop/web")
        self.startup.wait_if_node(self, reference)
        return diagnose(self, reference, namespace)

    def what_if(self, change: Callable[[Cluster], object], seconds: float = 600) -> Outcome:
        """Try a change on a fork and report its effects. This cluster is not modified.

        Whatever also happens in an unchanged fork is left out. Requests are not tested, but those
        of a running load count.

        The report names the pods that move, wait, are preempted, are blocked or do not become
        ready, and the Services that lose their last ready endpoint, even if they recover. These
        attributes also count as effects:

        - `findings`: harms that no pod's status shows, such as failing requests or lost data.
        - `mended`: the problems that only the unchanged fork has.
        - `unhealthy`: a diagnosis of each workload, or pod without one, that ends with more missing
          or failing pods.
        - `faults`: nodes and components that are down, and why the cluster refuses writes.
        - `gone`: deleted objects, except for Events, Leases and those that only follow their owner.
        - `scaled_down`: workloads that want fewer pods, with the numbers `before` and `after`.

        Args:
            change: A function that modifies the fork that it receives.
            seconds: How long to simulate, including the time that `change` takes.

        Returns:
            A report of the pods that move, wait or are blocked, of what becomes unhealthy, is
            deleted or is scaled down, and of what is uncertain. Its `has_effect` is true if there
            is anything to report.

        Raises:
            TypeError: `change` is not callable.

        Example:
            >>> outcome = c.what_if(lambda c: c.kubectl("scale deployment web --replicas=3"), 30)
        """
        from kubelab.tools.oncall.outcome import what_if

        if not callable(change):
            raise arguments.WrongType(
                f"change must be a function that takes a cluster, got {change!r}"
            )
        return what_if(self, change, arguments.validate_number(seconds, "seconds"))

    def show(self, *, by: str | None = None, play: bool = False, projector: bool = False) -> View:
        """Open the workbench, in which you change the cluster, watch what follows, and undo it.

        Args:
            by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
                buttons step by chapter and the `step` method by decision.
            play: Whether to ask you to predict each step before showing it.
            projector: Whether to use larger text for presenting.

        Returns:
            The interactive view.

        Example:
            >>> view = c.show()
        """
        from kubelab import views

        return views.dashboard(self, by=by, play=play, projector=projector)

    def chart(
        self,
        what: str = "pods",
        *,
        by: str | None = None,
        state: str | None = None,
        namespace: str | None = None,
        system: bool = False,
        ax: Axes | None = None,
    ) -> Figure:
        """Plot the cluster's history over simulated time, with every change to its pods.

        The chart is computed from the recorded writes. Only the reconciliations of `queue` are
        sampled.

        In a loop, call `display(figure)`. pyplot does not know these figures, so change one through
        `figure.axes[0]`, or pass your own `ax` and call `plt.show()`.

        Args:
            what: `pods` for the number of pods, `requests` for their CPU and memory requests, or
                `queue` for pending work. `usage` is an older name for `requests`.
            by: Draw a line for each `node`, `owner` or `namespace`. By default, `pods` has a line
                for each value in the STATUS column of `kubectl get pods`.
            state: Count only pods with this status, such as `Running`, or with the `Ready`
                condition.
            namespace: Count only the pods in this namespace.
            system: Whether to count the pods in `kube-system`.
            ax: The matplotlib axes to draw on. The default is a new figure.

        Returns:
            A matplotlib figure. `kubelab.views.series` returns the numbers instead.

        Raises:
            ValueError: `what` or `by` is unknown.
            RuntimeError: matplotlib is not installed.

        Example:
            >>> [line.get_label() for line in c.chart("pods", by="node").axes[0].lines]
            ['(no node)', 'node-1', 'node-2', 'node-3']
        """
        from kubelab import views

        return views.chart(
            self, what, by=by, state=state, namespace=namespace, system=system, ax=ax
        )

    def graph(
        self,
        what: str = "owners",
        about: NameOrObject | int | None = None,
        *,
        namespace: str | None = None,
        revision: int | None = None,
    ) -> DiGraph:
        """Build a directed graph for analysis with networkx.

        Args:
            what: `owners` for owner references and Service selectors, `causes` for the events that
                led to something, or `messages` for the traffic between components.
            about: The object, event ID or component to focus on. It is required for `causes`.
            revision: For `causes`, the etcd revision to focus on instead.
            namespace: The namespace of `about`, if the name does not include one. The default is
                `default`. Without `about`, it limits `owners` to this namespace.

        Returns:
            The graph.

        Raises:
            ValueError: `what` is unknown, or `about` is not in the graph.

        Example:
            >>> list(c.graph("owners").successors("deployment/default/web"))
            ['replicaset/default/web-...']
        """
        from kubelab.views.plotting.graphs import build_graph

        if revision is not None:
            if what != "causes":
                raise ValueError(
                    "revision= is for 'causes'; use c.fork(revision=…).graph() instead"
                )
            about = resolve_moment(self, about, revision)
        if isinstance(about, Mapping):
            about = references.to_text(about)
        return build_graph(self, what, about, namespace)

    def sweep(
        self,
        change: Callable[[Cluster, Any], object],
        values: Iterable[object],
        seconds: float = 120,
        *,
        measure: Callable[[Cluster], object] | None = None,
        seeds: int | Iterable[int | str] | None = None,
        label: str | None = None,
        namespace: str | None = None,
        system: bool = False,
    ) -> Futures:
        """Run an experiment once for each of several values, each time on a new fork.

        A seed varies the arrival of requests, ties in the scheduler and an app's `random` module,
        but not the timers that are already running. All runs start from this cluster, so create
        pods in `change` if their placement should vary too.

        In the dictionary that `change` returns, a number that a run lacks can be None. Any other
        return value is ignored. `measure` gets a copy of the finished fork. "Settled after" is the
        time that `settle` took. `to_records` and `to_pandas` have every run, with the varied value
        in the column `value`.

        The table rounds its numbers. `to_records()` and `to_pandas()` have the exact ones. If a
        load started before the sweep, pass the sweep's `seconds` as `last` in `load.stats` to leave
        out its earlier requests.

        Args:
            change: A function that takes a fork and a value, and modifies the fork. If it returns
                a dictionary of numbers, they become further columns.
            values: The values to try.
            seconds: How long to simulate each fork, including the time that `change` takes.
            measure: A function that takes a fork at the end of its run. It returns a value, a
                dictionary of values or the result of `load.stats`, to add to the table.
            seeds: How many times to run each value with different random choices, or a list of
                seeds. The table and the charts then show the mean and the spread.
            label: The heading of the values, such as `"load (requests/s)"`. The default is
                the name of the second parameter of `change`.
            namespace: Count only the pods in this namespace.
            system: Whether to count the pods in `kube-system`.

        Returns:
            A list with one result for each value and seed. It displays as a table and has the
            methods `chart` and `to_pandas`.

        Raises:
            TypeError: `change` or `measure` is not callable.
            ValueError: `seeds` is empty or repeats a seed.
            KeyboardInterrupt: You interrupted it. `get_interrupted_sweep` has the finished runs.

        Example:
            >>> def scale(c, replicas):
            ...     c.kubectl(f"scale deployment web --replicas={replicas}")
            >>> def available(c):
            ...     return c.get("deployment/web")["status"]["availableReplicas"]
            >>> [row.measures for row in c.sweep(scale, [1, 5], 30, measure=available)]
            [{'available': 1}, {'available': 5}]
        """
        from kubelab.views.futures import run_sweep

        return run_sweep(
            self,
            change,
            values,
            seconds,
            measure=measure,
            seeds=seeds,
            label=label,
            namespace=namespace,
            system=system,
        )

    @staticmethod
    def get_interrupted_sweep() -> Futures:
        """Return the finished runs of the sweep that was last interrupted, on any cluster.

        They stay in memory until you interrupt another sweep.

        Returns:
            A result like that of `sweep`. It is empty if no sweep has been interrupted.

        Example:
            >>> def scale(c, replicas):
            ...     if replicas == 3:
            ...         raise KeyboardInterrupt  # As if you had pressed the Stop button.
            ...     c.kubectl(f"scale deployment web --replicas={replicas}")
            >>> try:
            ...     runs = c.sweep(scale, [1, 2, 3], 5)
            ... except KeyboardInterrupt:
            ...     runs = Cluster.get_interrupted_sweep()
            >>> [row.value for row in runs]
            [1, 2]
        """
        from kubelab.views.futures import get_interrupted_sweep

        return get_interrupted_sweep()

    # Saving and opening.

    def save(self, path: str | Path) -> SaveReport:
        """Save the cluster to a file that `Cluster.open` reads, also in later versions of kubelab.

        The file holds no history and no Python classes. Saving does not change the cluster.

        The file holds:

        - etcd's current keys, with their revisions and leases. Names, UIDs, IP addresses and
          restart counts stay the same, and finished Jobs stay finished.
        - The disks of the nodes, volumes, the files and logs of containers, and the keys of Redis
          servers.
        - Running shell scripts: their position, variables, functions, pipes, jobs, processes and
          remaining sleep.
        - Described, built and loaded images.
        - The faults that are in effect. Packet rules and DNS records that were stale stay stale.
        - The cluster's options, seed and clock, its node groups, extra schedulers and running
          loads.
        - The terminal's files and history, with the images and clusters that you created in it.

        Args:
            path: The file to write or replace, by convention with the suffix `.kubelab`. Any
                other kind of file with that name is first copied to `NAME.previous.EXT`.

        Returns:
            A report whose `not_saved` lists what the file cannot hold.

        Raises:
            OSError: The file cannot be written. An earlier version of it is left intact.
            ValueError: The cluster exceeds the size limit of a file.

        Example:
            >>> c.save("week3.kubelab").path.name
            'week3.kubelab'
        """
        from kubelab.cluster.saving.clusters import save_cluster

        return save_cluster(self, path)

    @classmethod
    def open(cls, path: str | Path, *, allow_code: bool = False) -> Cluster:
        """Open a cluster that `save` wrote. Its history starts at the moment of saving.

        The clock, `c.now`, continues from the moment of saving, and opening takes a quarter of a
        simulated second. History starts at that moment, so event IDs start over, and charts and the
        `t+` clock of views begin there. Older etcd revisions count as compacted, leases start with
        their full TTL, and a member that had fallen behind has caught up.

        The components start again and find their pods running. Timers that exist only in a
        controller's memory, such as a node's grace period or a pod's toleration, start over. A
        kubelet that cannot reach the API server leaves its containers alone until it can. Every
        process reads its configuration files again, including edits that were waiting for a
        restart.

        Servers and Python apps start again too, even if a script started them, but their containers
        do not count as restarted. So that they are ready at once, kubelab first runs their opening
        minute, or longer if they were slow to open a port, and then puts the saved files and logs
        back. Their requests in flight are lost. A program that cannot start a second time exits,
        like any other that fails.

        Shell scripts continue where they were, although `$RANDOM` gives other numbers. If one is
        waiting for a response, `save` stores a moment up to 0.1 seconds later. In these cases,
        `open` prints a notice that names the container:

        - A request that is still unanswered by then is sent again.
        - The rest of a running postStart hook is skipped, and a running preStop hook starts again.
        - A script that is being stopped receives the signal again if it has started a server.
        - A script starts again from its first line, with its saved files and log, if the file is
          from 0.12.0 or earlier or from another version of the shell's compiler. So does one that
          was inside `chroot`, was connected to etcd, or had more than 50 MB of state.

        If a load was running, `kubectl top` has no metrics for the first 15 seconds, because the
        file does not hold past CPU usage.

        Args:
            path: The file.
            allow_code: Whether to run the Python apps in the file's images. They run with your
                privileges, so allow them only if you trust the file. Otherwise, stand-ins answer.

        Returns:
            A running cluster with the same names, UIDs, IP addresses and restart counts.

        Raises:
            OSError: The file cannot be read.
            ValueError: The file is damaged, too large, or from a newer version of kubelab.

        Example:
            >>> _ = c.save("week3.kubelab")
            >>> Cluster.open("week3.kubelab").get("service/web") == c.get("service/web")
            True
        """
        from kubelab.cluster.saving.clusters import open_cluster

        return open_cluster(cls, path, allow_code=allow_code)

    # Rewinding and forking.

    @warn_about_revisions(InspectionMixin._keep_for_rewind, event="revision")
    def rewind(self, event: int | Event | None = None, *, revision: int | None = None) -> None:
        """Return to the state just after an event, and discard everything that happened later.

        Args:
            event: An event or its ID.
            revision: An etcd revision, instead of an event. It stands for the event that stored it.

        Raises:
            ValueError: There is no such event, or the cluster uses a real etcd.

        Example:
            >>> before = c.revision
            >>> _ = c.delete("deployment/web")
            >>> c.rewind(revision=before)
            >>> c.get("deployment/web")["spec"]["replicas"]
            2
        """
        self._check_simulated_store("rewound")
        with self.lock:
            self._rewind(event, revision)

    def _has_changes(self, event: int) -> bool:
        from kubelab.explain.records.actions import has_changes

        return has_changes(self, event)

    def restore(self, twin: Cluster) -> None:
        """Take over the state of an earlier fork, which must not be used afterward."""
        with self.lock:
            self.history.restore(twin.history)
            self._tokens, self.kubeconfig = twin._tokens, twin.kubeconfig
            self.kubeconfig_edits = twin.kubeconfig_edits

    @warn_about_revisions(event="revision")
    def fork(self, event: int | Event | None = None, *, revision: int | None = None) -> Cluster:
        """Create an independent copy of the cluster.

        Args:
            event: The event, or event ID, just after which the copy starts. The default is the
                present.
            revision: An etcd revision, instead of an event. It stands for the event that stored it.

        Returns:
            The copy.

        Raises:
            ValueError: There is no such event, or the cluster uses a real etcd.

        Example:
            >>> _ = c.fork().delete("deployment/web")
            >>> len(c.list("Deployment", "default"))
            1
        """
        self._check_simulated_store("forked")
        with self.lock:
            if revision is not None:
                event = resolve_moment(self, event, revision)
            if self.history.followed:
                # The fork stops watching and simulates the cluster from its last known state.
                history: Any = self.history
                moment = self.moment() if event is None else self.at(event=event)
                now = self.now if event is None else self.event(event).time
                dump, settings = history.dump(moment.revision, now), history.scheduler_config
                return type(self).from_dump(dump, scheduler_config=settings)
            twin = type(self).__new__(type(self))
            twin._adopt(self.history.fork())
            twin._tokens, twin.startup = self._tokens, self.startup.fork()
            twin._report, twin.recipe = self._report, self.recipe
            twin.kubeconfig, twin.kubeconfig_edits = self.kubeconfig, self.kubeconfig_edits
            if self._terminal is not None:
                twin._terminal = self._terminal.copy_for(self, twin)
            if event is not None:
                twin.rewind(event)
            return twin

    def unfollow(self) -> None:
        """Stop watching a real cluster. Its history remains available.

        Example:
            >>> c.unfollow()
        """
        self.history.unfollow()

    @property
    def followed(self) -> bool:
        """Whether this cluster mirrors a real one. See `follow`.

        Example:
            >>> c.followed
            False
        """
        return self.history.followed

    def _check_simulated_store(self, done: str) -> None:
        if has_real_etcd(self.world):
            raise ValueError(f"a cluster whose store is a real etcd cannot be {done}")

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            advice = suggest_for_guess(name)
            if not advice:
                return object.__getattribute__(self, name)
            # Without a `name`, Python adds no guess of its own.
            raise AttributeError(f"a cluster has no {name!r}; {advice}", name=None)

    def __repr__(self) -> str:
        trace = self.world.trace
        seconds = (self.world.now - trace[0].ns) / SECOND if len(trace) else 0
        nodes = len(self.machines) or len(self.moment().list("Node"))
        return (
            f"<kubelab cluster: {nodes} {'node' if nodes == 1 else 'nodes'}, {len(trace)} events, "
            f"t+{seconds:.3f} s, revision {self.moment().revision}. To see it, call c.show().>"
        )


def _format_recipe(given: Mapping[str, object]) -> str:
    """Write the arguments of `Cluster` as a call, or return "" if one is not a plain value."""
    defaults = {"nodes": None, **(Cluster.__init__.__kwdefaults__ or {})}
    chosen = {name: given[name] for name, value in defaults.items() if given[name] != value}
    if not all(isinstance(value, (int, str)) for value in chosen.values()):
        return ""
    return f"Cluster({', '.join(f'{name}={value!r}' for name, value in chosen.items())})"


def _parse_image_reference(name: str, argument: str) -> images.ImageReference:
    """Parse the name of a new image. Raises TypeError or ValueError."""
    try:
        reference = images.parse(arguments.validate_text(name, argument, "myapp:1"))
    except images.InvalidName as error:
        raise ValueError(f"{argument} must be an image name such as 'myapp:1': {error}") from None
    if reference.digest:
        raise ValueError(f"{argument} cannot include a digest, got {name!r}")
    return reference


class Watch(PublicApi):
    """An open watch, returned as the body of a request with `watch=true`.

    Example:
        >>> watch = c.request("GET", "/api/v1/namespaces/default/pods?watch=true").body
    """

    def __init__(self, cluster: Cluster, token: int, client: str = "you") -> None:
        self._client = client
        self._cluster = cluster
        self._token = self.token = token
        self.closed = False

    @property
    def events(self) -> WatchEvents:
        """The events received so far, each with the keys `type` and `object`.

        Example:
            >>> watch = c.request("GET", "/api/v1/namespaces/default/pods?watch=true").body
            >>> c.run(1)
            >>> watch.events[0]["type"]
            'ADDED'
        """
        return WatchEvents(
            Obj(type=type_, object=obj)
            for type_, obj in list_stream_events(self._cluster.world, self._client, self._token)
            if type_ != "CLOSED"
        )

    @property
    def over(self) -> bool:
        """Whether the API server has closed the watch.

        Example:
            >>> c.request("GET", "/api/v1/pods?watch=true").body.over
            False
        """
        events = list_stream_events(self._cluster.world, self._client, self._token)
        return bool(events) and events[-1][0] == "CLOSED"

    def cancel(self) -> None:
        """Close the watch.

        Example:
            >>> c.request("GET", "/api/v1/pods?watch=true").body.cancel()
        """
        if not self.closed:
            self.closed = True
            self._cluster.act(self._client, "close", self._token)


def _find_entry_address(cluster: Cluster, host: str, port: int) -> str | None:
    from kubelab.tools.standins.routes import find_entry_address

    return find_entry_address(cluster, host, port)


def _advise_on_kubectl(cluster: Cluster, args: str | Sequence[str], error: str) -> list[str]:
    from kubelab.tools.terminal.remarks import advise_on_arguments

    line = args if isinstance(args, str) else shlex.join(map(str, args))
    return advise_on_arguments(f"kubectl {line.removeprefix('kubectl ')}", error, cluster)
