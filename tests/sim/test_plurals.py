"""English plurals."""

import pytest

from kubelab.sim.interface.plurals import format_count

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("count", "noun", "expected"),
    [
        (1, "address", "1 address"),
        (2, "address", "2 addresses"),
        (0, "watch", "0 watches"),
        (2, "policy", "2 policies"),
        (2, "key", "2 keys"),
        (5000, "pod", "5,000 pods"),
    ],
)
def test_count_is_formatted_with_the_right_plural(count, noun, expected):
    assert format_count(count, noun) == expected
