"""Redirect a link to a lesson's old file name, unless the student has restored a file of that name.

A symbolic link would not do. The lessons in `more/` reach their manifests, figures and neighbors by
relative paths, and hiding the old names would also hide a student's restored notebooks.
"""

import re
from pathlib import Path

from tornado.routing import Matcher, Rule
from tornado.web import RequestHandler

from kubelab.learn.workspace.course_copy import list_old_addresses

# Binder's `urlpath`, `labpath` and `filepath` all lead to an address of this form.
ADDRESS = re.compile(r".*/tree/notebooks/([^/]+)")


class OldLesson(Matcher):
    def __init__(self, folder):
        self.folder, self.addresses = folder, list_old_addresses()

    def match(self, request):
        match = ADDRESS.fullmatch(request.path)
        if not match or match[1] not in self.addresses or (self.folder / match[1]).exists():
            return None
        return {"path_args": [self.addresses[match[1]]]}


class Redirect(RequestHandler):
    def get(self, path):
        # The query has the token with which the browser logs in.
        query = f"?{self.request.query}" if self.request.query else ""
        self.redirect(f"{self.settings['base_url']}lab/tree/notebooks/{path}{query}")


def _load_jupyter_server_extension(server):
    # The rule must come before JupyterLab's own, which matches every path.
    rule = Rule(OldLesson(Path(server.root_dir, "notebooks")), Redirect)
    server.web_app.default_router.rules.insert(0, rule)
