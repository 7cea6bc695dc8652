"""Record how a request compared with a proxy's routes, for the pictures and endings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kubelab.addons.ingress import routes
from kubelab.addons.ingress.routes import BackendRef, MatchCondition, Route
from kubelab.api.objects import Obj
from kubelab.network.payloads import HttpRequest

MAX_RULES = 4
# Why a route was not used, beginning with the closest miss. The route that was used has none.
MISSES = ("", "class", "order", "precedence", "condition", "host precedence", "path", "host")


def compare_routes(
    known: Sequence[Route], ignored: Mapping[Route, str], request: HttpRequest, used: Route | None
) -> Obj:
    """Return the routes that came closest to a request, and the number of all routes.

    `ignored` has the routes of the Ingresses of other classes, each with its class.
    """
    host = routes.choose_host(known, request)
    misses = [(one, _find_miss(one, request, host, used)) for one in known]
    misses += [(one, "class") for one in ignored if routes.match_route([one], request)]

    def rank(at: int) -> tuple[int, bool]:
        route, miss = misses[at]
        return MISSES.index(miss), not request.path.startswith(route.path.rstrip("/"))

    # Once the host is known, the Ingresses of other hosts belong to other apps.
    origins = {route.origin for route, miss in misses if miss != "host"}
    misses = [one for one in misses if one[0].origin in origins] or misses
    rules = [
        _build_rule(*misses[at], at, ignored.get(misses[at][0], ""))
        for at in sorted(range(len(misses)), key=rank)[:MAX_RULES]
    ]
    return Obj(rules=tuple(rules), count=len(misses))


def _find_miss(route: Route, request: HttpRequest, host: str | None, used: Route | None) -> str:
    if route is used:
        return ""
    if routes.choose_host([route], request) is None:
        return "host"
    if not routes.match_route([route._replace(conditions=())], request):
        return "path"
    if route.host != host:
        return "host precedence"
    if not routes.match_route([route], request):
        return "condition"
    return "order" if used and used.rank == route.rank else "precedence"


def _build_rule(route: Route, miss: str, position: int, ingress_class: str) -> Obj:
    return Obj(
        origin=route.origin,
        host=route.host,
        path=route.path,
        kind=route.kind,
        backends=tuple(_name_backend(one) for one in route.targets if one.weight),
        conditions=tuple(map(_name_condition, route.conditions)),
        miss=miss,
        position=position,
        ingress_class=ingress_class,
    )


def _name_backend(target: BackendRef) -> str:
    return f"{target.service}:{target.port}" if target.service else "an invalid backend"


def _name_condition(condition: MatchCondition) -> str:
    sign = "~" if condition.pattern else "="
    return f"{condition.name or condition.field}{sign}{condition.value}"
