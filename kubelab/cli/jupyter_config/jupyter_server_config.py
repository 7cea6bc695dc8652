"""Compile kubelab's bytecode while JupyterLab starts, so that the first lesson does not wait.

Jupyter runs this file, because `kubelab lab` puts its folder on the configuration path. uv and
`scripts/start.py` install packages without bytecode, and `git pull` outdates it.
"""

import subprocess
import sys
import threading

# The imports compile what a kernel and its first picture need, before the rest of the package.
PROGRAM = """
import os
if hasattr(os, "nice"):
    os.nice(5)
import ipykernel.kernelapp, anywidget, compileall, kubelab.views.architecture_view.view
from kubelab import Cluster
compileall.compile_dir(kubelab.__path__[0], quiet=2)
"""


def compile_package() -> None:
    """Run the compiler in a process of its own, which leaves the server free to answer requests."""
    subprocess.run([sys.executable, "-P", "-c", PROGRAM], capture_output=True, check=False)


if not sys.dont_write_bytecode:
    threading.Thread(target=compile_package, daemon=True).start()
