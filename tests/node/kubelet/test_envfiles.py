"""Environment variables that are read from files in a volume."""

from __future__ import annotations

import pytest

from kubelab.node.kubelet.pod.env_files import read_variable

TEXT = "# first\n\n A='x y' # why\nB='one\ntwo'\nC= 'z'\n"


@pytest.mark.parametrize(("name", "text"), [("A", "x y"), ("B", "one\ntwo"), ("C", ""), ("D", "")])
def test_single_quoted_values_and_comments_are_parsed(name: str, text: str) -> None:
    assert read_variable(TEXT, name) == text


@pytest.mark.parametrize("text", ["A=x", "A ='x'", "A", "A='x", "='x'", "A='x' y"])
def test_malformed_env_file_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r"."):
        read_variable(text, "Z")
