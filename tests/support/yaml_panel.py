"""Open the YAML of a view's selection as a page does, and read its authors."""

from kubelab import views
from kubelab.views.core.inspection.yaml_panel import format_id
from tests.support.page import Page


class Panel:
    def __init__(self, view):
        self.page = Page(view)
        self.page.ask("open", name="yaml", open=True)

    @property
    def content(self):
        return self.page.head["yaml"]

    def find(self, *path):
        (line,) = [one for one in self.content["lines"] if one["id"] == format_id(path)]
        return line

    def name_author(self, *path):
        return self.find(*path)["author"]

    def list_authors(self):
        return {one["author"] for one in self.content["lines"] if "author" in one}

    def list_changes(self):
        lines = self.content["lines"]
        return {one["text"].strip(): one["change"] for one in lines if "change" in one}

    def click(self, *path):
        """Click a value, and return the answer."""
        self.page.ask("explain", line=format_id(path))
        return self.content["explained"]

    def show_step(self, *path):
        self.page.ask("show_write", line=format_id(path))
        return self.page.head


def open_panel(cluster, kind, name):
    """Open the YAML of an object on the map, or that of a key in the etcd view."""
    show = views.etcd if kind == "key" else views.architecture
    return Panel(show(cluster).select(kind, name))
