"""Tell a fault in kubelab from a refusal, so that it never poses as the cluster's answer."""

from __future__ import annotations

# The simulator refuses bad input with ValueError, ApiError and the like, and never with these.
PROGRAMMING_ERRORS = (
    ArithmeticError,
    AssertionError,
    AttributeError,
    IndexError,
    KeyError,
    NameError,
    RecursionError,
    StopIteration,
    TypeError,
)


def is_internal(error: Exception) -> bool:
    return isinstance(error, PROGRAMMING_ERRORS) and not isinstance(error, ValueError)


def describe_internal_error(error: Exception, outcome: str = "This view cannot be drawn") -> str:
    return (
        f"{outcome}, because of an internal error in kubelab ({type(error).__name__}: {error}). "
        "You did nothing wrong, and the other controls still work."
    )
