"""Failed lookups and requests that print a notice when the user tests them for truth.

They are tuples, so they are always true, and released programs may rely on that.
"""

from __future__ import annotations

from kubelab.network.payloads import Exchange, Resolution
from kubelab.sim.interface.notices import Notices, is_called_by_user


class _Failure:
    _advice: str
    _notices: Notices | None = None

    def __bool__(self) -> bool:
        if self._notices is not None and is_called_by_user():
            self._notices.show(type(self).__name__, self._advice)
        return True


class FailedResolution(_Failure, Resolution):
    __doc__ = Resolution.__doc__ or ""
    _advice = (
        "Note: this lookup failed, but a lookup's result is always true. "
        "Test its .answers or its .rcode instead."
    )


class FailedExchange(_Failure, Exchange):
    __doc__ = Exchange.__doc__ or ""
    _advice = (
        "Note: this request failed, but a request's result is always true. "
        "Test its .status == 200 or its .error instead."
    )


def mark_failed_lookup(result: Resolution, notices: Notices) -> Resolution:
    """Return an equal result, which gives the notice if it has no answers."""
    if result.answers:
        return result
    failed = FailedResolution(*result)
    failed._notices = notices
    return failed


def mark_failed_request(result: Exchange, notices: Notices) -> Exchange:
    """Return an equal result, which gives the notice if it has an error or an HTTP error."""
    if not result.error and result.status < 400:
        return result
    failed = FailedExchange(*result)
    failed._notices = notices
    return failed
