"""Says what to write when a call does not fit a method's signature."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from types import CodeType, FunctionType
from typing import TypeVar, cast

_Method = TypeVar("_Method")

# The code of the decorators that only pass a call on, and therefore do not count as its caller.
WRAPPERS: set[CodeType] = set()


def suggest_usage(*examples: str) -> Callable[[_Method], _Method]:
    """Add examples of a method's arguments to Python's error for missing or unexpected ones."""

    def decorate(method: _Method) -> _Method:
        call = cast("Callable[..., object]", method)

        @wraps(call)
        def checked(*args: object, **kwargs: object) -> object:
            try:
                return call(*args, **kwargs)
            except TypeError as error:
                # An error from the method's body has a further frame.
                if error.__traceback__ and error.__traceback__.tb_next:
                    raise
                problem = str(error).replace(call.__qualname__, call.__name__)
                advice = " or ".join(f"{call.__name__}({example})" for example in examples)
                raise TypeError(f"{problem}; write {advice}") from None

        WRAPPERS.add(cast(FunctionType, checked).__code__)
        return cast(_Method, checked)

    return decorate
