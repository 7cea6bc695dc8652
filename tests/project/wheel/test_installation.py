"""The second-day tests really run the installed copy."""

import pytest

from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow


def test_the_checkout_is_not_visible(user, installation):
    output = user.python("import kubelab, sys; print(kubelab.__file__, *sys.path, sep='\\n')")
    file, *search_path = output.stdout.splitlines()
    assert file.startswith(str(installation.parent))
    assert str(ROOT) not in search_path
    assert user.run("kubelab", "--version").stdout.startswith("kubelab ")
