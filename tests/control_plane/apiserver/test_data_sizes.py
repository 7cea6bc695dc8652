"""The size limit of a ConfigMap or a Secret counts its bytes, not their base64."""

import base64

import pytest

from kubelab.control_plane.apiserver.validation import core


@pytest.mark.parametrize("extra", [0, 1])
@pytest.mark.parametrize(
    ("validate", "field"),
    [(core.validate_config_map, "binaryData"), (core.validate_secret, "data")],
)
def test_one_mebibyte_fits(validate, field, extra):
    text = base64.b64encode(bytes(2**20 + extra)).decode()
    assert len(list(validate({field: {"file": text}}))) == extra
