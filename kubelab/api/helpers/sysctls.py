"""The sysctls that both the kubelet and the Pod Security Standards consider safe.

Upstream: pkg/kubelet/sysctl/safe_sysctls.go and pod-security-admission/policy/check_sysctls.go.
"""

from __future__ import annotations

# The safe sysctls, each with the minor version that first allowed it.
SAFE_SYSCTLS = {
    "kernel.shm_rmid_forced": 0,
    "net.ipv4.ip_local_port_range": 0,
    "net.ipv4.tcp_syncookies": 0,
    "net.ipv4.ping_group_range": 0,
    "net.ipv4.ip_unprivileged_port_start": 0,
    "net.ipv4.ip_local_reserved_ports": 27,
    "net.ipv4.tcp_keepalive_time": 29,
    "net.ipv4.tcp_fin_timeout": 29,
    "net.ipv4.tcp_keepalive_intvl": 29,
    "net.ipv4.tcp_keepalive_probes": 29,
    "net.ipv4.tcp_rmem": 32,
    "net.ipv4.tcp_wmem": 32,
    "net.ipv4.tcp_slow_start_after_idle": 37,
    "net.ipv4.tcp_notsent_lowat": 37,
}


def is_safe_sysctl(name: str, minor: int) -> bool:
    """Check whether a sysctl is safe in a minor version of Kubernetes."""
    return name in SAFE_SYSCTLS and SAFE_SYSCTLS[name] <= minor
