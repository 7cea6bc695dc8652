"""Render objects in upstream's internal form, for the error messages that print it.

The real API server validates its internal types rather than what the client sent. Their fields have
Go names and order, unset fields appear as null, empty or false, and a pod's host namespaces are
part of its security context. Users see this form when they change an immutable field: the error
prints a Job's template, or a diff of a pod's or claim's spec as indented JSON.

`_STRUCTS` lists the fields of each struct in order. `Name` is a string, `Name?` is null when unset,
`Name#` is a number, `Name!` is a boolean, and `Name:Struct` is another struct in the table. A `*`
before the struct makes it null when unset, and `[]` makes it a list. Structs that are not in the
table are only converted to Go field names.

Upstream: pkg/apis/core/types.go and k8s.io/apimachinery/pkg/util/diff.
"""

from __future__ import annotations

import difflib
import json
from typing import Any

from kubelab.api.objects import EMPTY

_STRUCTS: dict[str, str] = {
    "PodSpec": "Volumes:[]Volume InitContainers:[]Container Containers:[]Container "
    "EphemeralContainers:[]EphemeralContainer RestartPolicy TerminationGracePeriodSeconds? "
    "ActiveDeadlineSeconds? DNSPolicy NodeSelector? ServiceAccountName "
    "AutomountServiceAccountToken? NodeName SecurityContext:*PodSecurityContext "
    "ImagePullSecrets:[]LocalObjectReference Hostname Subdomain SetHostnameAsFQDN? "
    "Affinity:*Affinity SchedulerName Tolerations:[]Toleration HostAliases:[]HostAlias "
    "PriorityClassName Priority? PreemptionPolicy? DNSConfig:*PodDNSConfig ReadinessGates? "
    "RuntimeClassName? Overhead? EnableServiceLinks? "
    "TopologySpreadConstraints:[]TopologySpreadConstraint OS? SchedulingGates? ResourceClaims? "
    "Resources:*Resources HostnameOverride? SchedulingGroup?",
    "PodSecurityContext": "HostNetwork! HostPID! HostIPC! ShareProcessNamespace? HostUsers? "
    "SELinuxOptions? WindowsOptions? RunAsUser? RunAsGroup? RunAsNonRoot? SupplementalGroups? "
    "SupplementalGroupsPolicy? FSGroup? FSGroupChangePolicy? Sysctls? SeccompProfile? "
    "AppArmorProfile? SELinuxChangePolicy?",
    "Container": "Name Image Command? Args? WorkingDir Ports:[]ContainerPort EnvFrom:[]EnvFrom "
    "Env:[]EnvVar Resources:Resources ResizePolicy? RestartPolicy? RestartPolicyRules? "
    "VolumeMounts:[]VolumeMount VolumeDevices? LivenessProbe:*Probe ReadinessProbe:*Probe "
    "StartupProbe:*Probe Lifecycle:*Lifecycle TerminationMessagePath TerminationMessagePolicy "
    "ImagePullPolicy SecurityContext:*SecurityContext Stdin! StdinOnce! TTY!",
    "EphemeralContainer": "Name Image Command? Args? WorkingDir Ports:[]ContainerPort "
    "EnvFrom:[]EnvFrom Env:[]EnvVar Resources:Resources ResizePolicy? RestartPolicy? "
    "RestartPolicyRules? VolumeMounts:[]VolumeMount VolumeDevices? LivenessProbe:*Probe "
    "ReadinessProbe:*Probe StartupProbe:*Probe Lifecycle:*Lifecycle TerminationMessagePath "
    "TerminationMessagePolicy ImagePullPolicy SecurityContext:*SecurityContext Stdin! StdinOnce! "
    "TTY! TargetContainerName",
    "SecurityContext": "Capabilities? Privileged? SELinuxOptions? WindowsOptions? RunAsUser? "
    "RunAsGroup? RunAsNonRoot? ReadOnlyRootFilesystem? AllowPrivilegeEscalation? ProcMount? "
    "SeccompProfile? AppArmorProfile?",
    "ContainerPort": "Name HostPort# ContainerPort# Protocol HostIP",
    "EnvFrom": "Prefix ConfigMapRef? SecretRef?",
    "EnvVar": "Name Value ValueFrom:*EnvVarSource",
    "EnvVarSource": "FieldRef:*FieldSelector ResourceFieldRef:*ResourceSelector "
    "ConfigMapKeyRef:*KeySelector SecretKeyRef:*KeySelector FileKeyRef?",
    "FieldSelector": "APIVersion FieldPath",
    "ResourceSelector": "ContainerName Resource Divisor",
    "KeySelector": "Name Key Optional?",
    "Resources": "Limits? Requests? Claims?",
    "VolumeMount": "Name ReadOnly! RecursiveReadOnly? MountPath SubPath MountPropagation? "
    "SubPathExpr",
    "Probe": "Exec? HTTPGet:*HTTPGet TCPSocket:*TCPSocket GRPC:*GRPC InitialDelaySeconds# "
    "TimeoutSeconds# PeriodSeconds# SuccessThreshold# FailureThreshold# "
    "TerminationGracePeriodSeconds?",
    "HTTPGet": "Path Port Host Scheme HTTPHeaders?",
    "TCPSocket": "Port Host",
    "GRPC": "Port# Service?",
    "Handler": "Exec? HTTPGet:*HTTPGet TCPSocket:*TCPSocket Sleep?",
    "Lifecycle": "PostStart:*Handler PreStop:*Handler StopSignal?",
    "LocalObjectReference": "Name",
    "Toleration": "Key Operator Value Effect TolerationSeconds?",
    "HostAlias": "IP Hostnames?",
    "PodDNSConfig": "Nameservers? Searches? Options?",
    "TopologySpreadConstraint": "MaxSkew# TopologyKey WhenUnsatisfiable LabelSelector?v1 "
    "MinDomains? NodeAffinityPolicy? NodeTaintsPolicy? MatchLabelKeys?",
    "Affinity": "NodeAffinity? PodAffinity? PodAntiAffinity?",
    "Volume": "Name HostPath:*HostPath EmptyDir:*EmptyDir GCEPersistentDisk? "
    "AWSElasticBlockStore? GitRepo? Secret:*SecretVolume NFS:*NFS ISCSI? Glusterfs? "
    "PersistentVolumeClaim:*ClaimVolume RBD? Quobyte? FlexVolume? Cinder? CephFS? Flocker? "
    "DownwardAPI:*DownwardVolume FC? AzureFile? ConfigMap:*MapVolume VsphereVolume? AzureDisk? "
    "PhotonPersistentDisk? Projected:*Projected PortworxVolume? ScaleIO? StorageOS? CSI? "
    "Ephemeral? Image?",
    "HostPath": "Path Type?",
    "EmptyDir": "Medium SizeLimit?",
    "NFS": "Server Path ReadOnly!",
    "ClaimVolume": "ClaimName ReadOnly!",
    "SecretVolume": "SecretName Items:[]KeyToPath DefaultMode? Optional?",
    "MapVolume": "Name Items:[]KeyToPath DefaultMode? Optional?",
    "DownwardVolume": "Items:[]DownwardFile DefaultMode?",
    "KeyToPath": "Key Path Mode?",
    "DownwardFile": "Path FieldRef:*FieldSelector ResourceFieldRef:*ResourceSelector Mode?",
    "Projected": "Sources:[]Projection DefaultMode?",
    "Projection": "Secret:*MapProjection DownwardAPI:*DownwardProjection "
    "ConfigMap:*MapProjection ServiceAccountToken:*TokenProjection ClusterTrustBundle? "
    "PodCertificate?",
    "MapProjection": "Name Items:[]KeyToPath Optional?",
    "DownwardProjection": "Items:[]DownwardFile",
    "TokenProjection": "Audience ExpirationSeconds# Path",
    "PersistentVolumeClaimSpec": "AccessModes? Selector?v1 Resources:VolumeResources VolumeName "
    "StorageClassName? VolumeMode? DataSource? DataSourceRef? VolumeAttributesClassName?",
    "VolumeResources": "Limits? Requests?",
    "PersistentVolumeSource": "GCEPersistentDisk? AWSElasticBlockStore? HostPath:*HostPath "
    "Glusterfs? NFS:*NFS RBD? Quobyte? ISCSI? FlexVolume? Cinder? CephFS? FC? Flocker? AzureFile? "
    "VsphereVolume? AzureDisk? PhotonPersistentDisk? PortworxVolume? ScaleIO? Local:*Local "
    "StorageOS? CSI:*CSIVolume",
    "Local": "Path FSType?",
    "DefinitionVersion": "Name Served! Storage! Deprecated! DeprecationWarning? "
    "Schema:*DefinitionSchema Subresources? AdditionalPrinterColumns? SelectableFields?",
    "DefinitionSchema": "OpenAPIV3Schema:*JSONSchema",
    "JSONSchema": "ID Schema Ref? Description Type Nullable! Format Title Default? Maximum? "
    "ExclusiveMaximum! Minimum? ExclusiveMinimum! MaxLength? MinLength? Pattern MaxItems? "
    "MinItems? UniqueItems! MultipleOf? Enum?v1 MaxProperties? MinProperties? Required? "
    "Items:*JSONItems "
    "AllOf:[]JSONSchema OneOf:[]JSONSchema AnyOf:[]JSONSchema Not:*JSONSchema "
    "Properties:{}JSONSchema AdditionalProperties:*JSONExtra PatternProperties? Dependencies? "
    "AdditionalItems? Definitions? ExternalDocs? Example?v1 XPreserveUnknownFields? "
    "XEmbeddedResource! XIntOrString! XListMapKeys? XListType? XMapType? XValidations:[]JSONRule",
    "Attachment": "Attacher Source:AttachmentSource NodeName",
    "AttachmentSource": "PersistentVolumeName? InlineVolumeSpec?",
    "JSONItems": "Schema:*JSONSchema JSONSchemas?",
    "JSONExtra": "Allows! Schema:*JSONSchema",
    "JSONRule": "Rule Message MessageExpression Reason? FieldPath OptionalOldSelf?",
    "DeviceClaimSpec": "Devices:DeviceClaim",
    "DeviceClaim": "Requests:[]DeviceRequest Constraints? Config?",
    "DeviceRequest": "Name Exactly:*ExactRequest FirstAvailable?",
    "ExactRequest": "DeviceClassName Selectors:[]DeviceSelector AllocationMode Count# AdminAccess? "
    "Tolerations? Capacity?",
    "DeviceSelector": "CEL:*CELSelector",
    "CELSelector": "Expression",
    "CSIVolume": "Driver VolumeHandle ReadOnly! FSType VolumeAttributes? "
    "ControllerPublishSecretRef? NodeStageSecretRef? NodePublishSecretRef? "
    "ControllerExpandSecretRef? NodeExpandSecretRef?",
}
# Fields whose JSON name is not simply the Go name with a lowercase first letter.
_NAMES = {
    "DNSPolicy": "dnsPolicy", "DNSConfig": "dnsConfig", "OS": "os", "TTY": "tty", "IP": "ip",
    "SELinuxOptions": "seLinuxOptions", "SELinuxChangePolicy": "seLinuxChangePolicy",
    "FSGroup": "fsGroup", "FSGroupChangePolicy": "fsGroupChangePolicy", "HTTPGet": "httpGet",
    "TCPSocket": "tcpSocket", "GRPC": "grpc", "HTTPHeaders": "httpHeaders", "NFS": "nfs",
    "GCEPersistentDisk": "gcePersistentDisk", "AWSElasticBlockStore": "awsElasticBlockStore",
    "ISCSI": "iscsi", "RBD": "rbd", "CephFS": "cephfs", "FC": "fc", "CSI": "csi",
    "APIVersion": "apiVersion", "StorageOS": "storageos", "FSType": "fsType", "CEL": "cel",
    "OpenAPIV3Schema": "openAPIV3Schema",
    "XPreserveUnknownFields": "x-kubernetes-preserve-unknown-fields",
    "XEmbeddedResource": "x-kubernetes-embedded-resource",
    "XIntOrString": "x-kubernetes-int-or-string",
    "XListMapKeys": "x-kubernetes-list-map-keys", "XListType": "x-kubernetes-list-type",
    "XMapType": "x-kubernetes-map-type", "XValidations": "x-kubernetes-validations",
}  # fmt: skip
_GO = {name: go for go, name in _NAMES.items()}
_HOST = ("hostNetwork", "hostPID", "hostIPC", "shareProcessNamespace", "hostUsers")
_PLAIN_MAPS = ("NodeSelector", "Overhead", "Limits", "Requests", "VolumeAttributes")


def convert_pod_spec(spec: Any) -> dict[str, Any]:
    """Convert a PodSpec to its internal form."""
    security = {**(spec.get("securityContext") or EMPTY)}
    security |= {name: spec[name] for name in _HOST if name in spec}
    return _convert_struct("PodSpec", {**spec, "securityContext": security})


def convert_pod_template(held: Any) -> dict[str, Any]:
    """Convert a PodTemplateSpec to its internal form. The metadata keeps its JSON names."""
    return {**(held.get("metadata") or EMPTY), "Spec": convert_pod_spec(held.get("spec") or EMPTY)}


def convert_claim_spec(spec: Any) -> dict[str, Any]:
    """Convert the spec of a PersistentVolumeClaim to its internal form."""
    return _convert_struct("PersistentVolumeClaimSpec", spec)


def convert_resource_claim_spec(spec: Any) -> dict[str, Any]:
    """Convert the spec of a ResourceClaim to its internal form."""
    return _convert_struct("DeviceClaimSpec", spec)


def convert_attachment_spec(spec: Any) -> dict[str, Any]:
    """Convert the spec of a VolumeAttachment to its internal form."""
    return _convert_struct("Attachment", spec)


def convert_ephemeral_container(held: Any) -> dict[str, Any]:
    """Convert an ephemeral container to its internal form."""
    return _convert_struct("EphemeralContainer", held)


def convert_crd_version(version: Any) -> dict[str, Any]:
    """Convert a version of a CustomResourceDefinition to its internal form."""
    return _convert_struct("DefinitionVersion", version)


def convert_volume_source(spec: Any) -> dict[str, Any]:
    """Convert the source of a PersistentVolume to its internal form."""
    return _convert_struct("PersistentVolumeSource", spec)


def format_diff(before: Any, after: Any) -> str:
    """Return a unified diff of two values in internal form."""
    old, new = (
        json.dumps(value, indent=1, ensure_ascii=False).splitlines(keepends=True)
        for value in (before, after)
    )
    lines = list(difflib.unified_diff([*old[:-1], f"{old[-1]}\n"], [*new[:-1], f"{new[-1]}\n"]))
    return "".join(lines[2:])


def _convert_struct(name: str, value: Any) -> dict[str, Any]:
    out: dict[str, Any] = {}
    for word in _STRUCTS[name].split():
        field, _, type_ = word.partition(":")
        field, optional, tagged = field.partition("?")
        mark = field[-1] if field[-1] in "#!" else ""
        field = field.rstrip("#!")
        field_value = value.get(_NAMES.get(field, field[0].lower() + field[1:]))
        if type_:
            out[field] = _convert_field(type_, field_value)
        elif optional:
            plain = tagged == "v1" or field in _PLAIN_MAPS
            out[field] = field_value if field_value is None or plain else to_go_names(field_value)
        else:
            zero: Any = {"#": 0, "!": False}.get(mark, "")
            out[field] = zero if field_value is None else field_value
    return out


def _convert_field(type_: str, field_value: Any) -> Any:
    if type_.startswith("[]"):
        return [_convert_struct(type_[2:], item) for item in field_value] if field_value else None
    if type_.startswith("{}"):
        return (
            {key: _convert_struct(type_[2:], field_value[key]) for key in sorted(field_value)}
            if field_value
            else None
        )
    if type_ == "*JSONItems" and field_value is not None:
        field_value = {"schema": field_value}
    if type_ == "*JSONExtra" and field_value is not None:
        field_value = {
            "allows": field_value is not False,
            "schema": field_value if isinstance(field_value, dict) else None,
        }
    if type_.startswith("*"):
        return None if field_value is None else _convert_struct(type_[1:], field_value)
    return _convert_struct(type_, field_value or EMPTY)


def to_go_names(value: Any) -> Any:
    """Recursively rename a value's fields to their Go names."""
    if isinstance(value, dict):
        return {
            _GO.get(key, key[:1].upper() + key[1:]): to_go_names(item)
            for key, item in value.items()
        }
    return [to_go_names(item) for item in value] if isinstance(value, list) else value
