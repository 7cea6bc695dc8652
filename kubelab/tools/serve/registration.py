"""Points kubectl at a served cluster for as long as its server runs, and says so."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Sequence

from kubelab.tools.kubeconfig import contexts, home_folder, loader
from kubelab.tools.kubeconfig.contexts import Endpoint
from kubelab.tools.kubeconfig.registry import Registry, describe_change
from kubelab.tools.serve.clock import print_notice
from kubelab.tools.serve.credentials import CONTEXT

# The environment variable in which clients look for their kubeconfig.
VARIABLE = loader.KUBECONFIG_ENV_VAR
SERVED_BY_PYTHON = "c.serve()"


def choose_kubeconfig(path: str | None) -> str:
    """Return `path`, or `KUBELAB_KUBECONFIG`, which an image can set, or a new temporary file."""
    path = path or os.environ.get("KUBELAB_KUBECONFIG")
    path = path or os.path.join(tempfile.mkdtemp(prefix="kubelab-"), "kubeconfig")
    return os.path.abspath(os.path.expanduser(path))


def _find_working_context(files: Sequence[str]) -> str:
    """Return kubectl's current context, or "" if it is known to lead nowhere."""
    try:
        data = loader.merge([file for file in files if os.path.isfile(file)]).data
    except (loader.ConfigError, OSError):
        return ""
    name = str(data[contexts.CURRENT])
    return "" if contexts.is_left_over(data, name) else name


class Registration:
    """A server's entry in the registry, and its `context` in the kubeconfig at `path`.

    Without `served_by`, the server is an internal one, which is neither listed nor announced.
    Raises ConfigError or OSError if kubectl cannot be pointed at the server.
    """

    def __init__(self, path: str | None, endpoint: Endpoint, served_by: str, nodes: int) -> None:
        self.path, self._served_by = choose_kubeconfig(path), served_by
        files = [os.path.abspath(file) for file in loader.get_loading_precedence()]
        is_new = not os.path.exists(self.path) or not os.path.getsize(self.path)
        is_default = self.path == loader.get_default_file(files)
        # A file that was created for this server is left as it is.
        self._kept_file = self.path if is_new else ""
        self._register(endpoint, nodes)
        try:
            self.context = self._registry.use(
                self._name, files if is_default else [self.path], CONTEXT
            )
            if is_new and self.path not in files:
                # No kubectl was using the file, so there is nothing to announce or to restore.
                self._registry.take_change(self.path)
                self._registry.disregard(self._name, self.path)
        except BaseException:
            self._registry.release(self._name)
            raise
        finally:
            self._announce()
        # Point `!kubectl` in a notebook, and any other subprocess, at this server.
        self._previous_variable = os.environ.get(VARIABLE)
        self._set_variable(self.path)

    def _register(self, endpoint: Endpoint, nodes: int) -> None:
        try:
            self._registry = Registry(home_folder.get_path() if self._served_by else None)
            self._registry.clean_up(is_unattended=True)
            self._name = self._registry.register("", endpoint, self._served_by, nodes)
        except (OSError, ValueError) as error:
            print_notice(f"`kubelab status` will not list this cluster: {error}")
            self._registry = Registry(None)
            self._name = self._registry.register("", endpoint)

    def end(self) -> None:
        if os.environ.get(VARIABLE) == self.path:
            self._set_variable(self._previous_variable)
        self._registry.release(self._name, self._kept_file)
        self._announce()

    def _set_variable(self, value: str | None) -> None:
        files = loader.get_loading_precedence()
        if value is None:
            del os.environ[VARIABLE]
        else:
            os.environ[VARIABLE] = value
        new_files = loader.get_loading_precedence()
        before, after = map(_find_working_context, (files, new_files))
        if self._served_by == SERVED_BY_PYTHON and files != new_files and before and after:
            place = f"this Python process ({os.pathsep.join(new_files)})"
            print_notice(describe_change(place, before, after))

    def _announce(self) -> None:
        for notice in self._registry.take_notices() if self._served_by else ():
            print_notice(notice)
