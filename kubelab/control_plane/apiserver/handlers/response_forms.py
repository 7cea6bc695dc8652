"""Content negotiation: return objects unchanged, as a Table, or as metadata only.

The client selects a format in `Accept`, such as `application/json;as=Table;v=v1;g=meta.k8s.io`.
Tables are built in `apiserver/tables/tables.py`.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers (response.go, negotiation).
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api import errors, kinds
from kubelab.api.formats import yamltext
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import Arr, Obj
from kubelab.api.protobuf import wire, writing
from kubelab.api.rest import SHARED, Request, Response
from kubelab.control_plane.apiserver.handlers import decoding, etag

JSON, YAML = "application/json", "application/yaml"
SERVED = (JSON, YAML, wire.MEDIA_TYPE)
FORMS = ("", "Table", "PartialObjectMetadata", "PartialObjectMetadataList")
UNKNOWN_FORM = "only the following media types are accepted: "
META = "meta.k8s.io"
INCLUDES = ("Metadata", "Object", "None", "")
NO_MESSAGE = (
    "object *unstructured.Unstructured does not implement the protobuf marshalling interface and "
    "cannot be encoded to a protobuf message"
)


class ResponseFormat(NamedTuple):
    """A response format: the media type, and the kind and version to convert the object to."""

    media: str = JSON
    form: str = ""
    version: str = "v1"


DEFAULT_FORMAT = ResponseFormat()


@lru_cache(maxsize=512)
def _list_acceptable_formats(accept: str) -> tuple[ResponseFormat, ...] | None:
    """Return the acceptable formats by preference, or None if no media type is supported.

    JSON is preferred over protobuf because it is cheaper to produce.
    """
    formats, is_supported = [], False
    for type_, parameters in etag.parse_accept(accept):
        for media in SERVED:
            if type_ not in (media, "application/*", "*/*"):
                continue
            is_supported = True
            form, version = parameters.get("as", ""), parameters.get("v", "v1")
            meta = parameters.get("g") == META and version in ("v1", "v1beta1")
            plain = "g" not in parameters and "v" not in parameters
            if (meta and form in FORMS if form else plain) and not (
                form == "Table" and media == wire.MEDIA_TYPE
            ):
                formats.append(ResponseFormat(media, form, version))
    formats.sort(key=lambda choice: choice.media == wire.MEDIA_TYPE)
    return tuple(formats) if is_supported else None


def negotiate_format(request: Request, served: tuple[str, ...] = FORMS) -> ResponseFormat:
    """Return the best format for a response, or raise ApiError 406."""
    accept = decoding.get_header(request, "Accept")
    if not accept or accept == SHARED:
        return DEFAULT_FORMAT
    choices = _list_acceptable_formats(accept)
    if choices is None:
        raise errors.not_acceptable()
    for candidate in choices:
        if candidate.form in served:
            return candidate
    raise errors.new_status_error(406, UNKNOWN_FORM + ", ".join(SERVED), "NotAcceptable")


def negotiate_watch_format(request: Request) -> str:
    """Return the format of the objects in watch events, or raise ApiError 400 or 406."""
    chosen = negotiate_format(request)
    if chosen.media == YAML:
        raise errors.not_acceptable_stream()
    if chosen.form == "Table":
        check_include(request.query.get("includeObject") or "")
    return chosen.form.removesuffix("List")


def check_acceptable(
    request: Request, kind: Kind, *, listed: bool, served: tuple[str, ...] = FORMS
) -> None:
    """Raise ApiError 400 or 406 if the response cannot be produced in an acceptable format."""
    chosen = negotiate_format(request, served)
    if chosen.form == "Table":
        check_include(request.query.get("includeObject") or "")
    elif chosen.form and listed != chosen.form.endswith("List"):
        word = f"{kind.group.partition('.')[0] or 'core'}.{kind.kind}"
        if isinstance(kind, CustomKind):
            word = "unstructured.Unstructured"
        text = (
            f"you requested {chosen.form}, but the requested object is "
            f"{'' if listed else 'not '}a list (*{word}{'List' if listed else ''})"
        )
        raise errors.new_status_error(406, text, "NotAcceptable")


def check_include(include: str) -> None:
    """Raise ApiError 400 for an invalid `includeObject` value."""
    if include not in INCLUDES:
        raise errors.bad_request(
            f'Unable to convert to Table as requested: includeObject: Invalid value: "{include}": '
            "must be 'Metadata', 'Object', 'None', or empty"
        )


def encode_response(request: Request, response: Response) -> Response:
    """Encode a response as YAML or protobuf if requested. The transport encodes JSON."""
    accept = decoding.get_header(request, "Accept")
    body = response.body
    if not accept or accept == SHARED or not isinstance(body, dict):
        return response
    media = (_list_acceptable_formats(accept) or (DEFAULT_FORMAT,))[0].media
    if media == JSON:
        return response
    headers = Obj({**response.headers, "Content-Type": media})
    if media == YAML:
        return response._replace(headers=headers, body=yamltext.to_yaml(body))
    try:
        return response._replace(headers=headers, body=writing.encode_body(body))
    except writing.UnsupportedKindError:
        if kinds.find(body.get("apiVersion", ""), body.get("kind", "").removesuffix("List")):
            return response
    error = errors.new_status_error(406, NO_MESSAGE, "NotAcceptable")
    return Response(error.code, headers, writing.encode_body(error.status))


def transform_response(request: Request, kind: Kind, body: Obj, now: int) -> Obj:
    """Convert an object or List to the format that the request specifies."""
    chosen = negotiate_format(request)
    if not chosen.form:
        return body
    if chosen.form == "Table":
        from kubelab.control_plane.apiserver.tables.tables import convert_to_table

        columns = kind.columns if isinstance(kind, CustomKind) else ()
        include = request.query.get("includeObject") or "Metadata"
        return _set_meta_version(
            convert_to_table(kind, body, now, include, columns), chosen.version
        )
    if "items" not in body:
        return _set_meta_version(_as_partial_object_metadata(body), chosen.version)
    items = Arr([_as_partial_object_metadata(item) for item in body["items"]])
    return _set_meta_version(
        Obj(
            {
                "kind": "PartialObjectMetadataList",
                "apiVersion": f"{META}/v1",
                "metadata": body["metadata"],
                "items": items or None,
            }
        ),
        chosen.version,
    )


def _set_meta_version(body: Obj, version: str) -> Obj:
    """Set the requested meta.k8s.io version on a Table or partial object."""
    if version == "v1":
        return body
    result = {key: value for key, value in body.items() if key not in ("rows", "items")}
    for key in ("rows", "items"):
        if body.get(key):
            result[key] = Arr([_set_meta_version(item, version) for item in body[key]])
    if isinstance(body.get("object"), dict):
        result["object"] = _set_meta_version(body["object"], version)
    if body.get("apiVersion") == f"{META}/v1":
        result["apiVersion"] = f"{META}/{version}"
    return Obj(result)


def to_table_row(kind: Kind, obj: Obj, now: int, include: str, *, first: bool) -> Obj:
    """Convert a watch event's object to a one-row Table. Only the first event has columns."""
    from kubelab.control_plane.apiserver.tables.tables import convert_to_table

    columns = kind.columns if isinstance(kind, CustomKind) else ()
    result = convert_to_table(kind, obj, now, include, columns)
    return result if first else Obj({**result, "columnDefinitions": None})


def transform_event_object(form: str, obj: Any) -> Any:
    """Convert a watch event's object to the requested format."""
    if form == "PartialObjectMetadata":
        return _as_partial_object_metadata(obj)
    return obj


def _as_partial_object_metadata(obj: Obj) -> Obj:
    return Obj(
        {
            "kind": "PartialObjectMetadata",
            "apiVersion": "meta.k8s.io/v1",
            "metadata": obj["metadata"],
        }
    )
