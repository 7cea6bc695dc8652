"""Build the manual with MkDocs. The `on_…` functions are hooks that `mkdocs.yml` registers.

The Markdown in `docs/` is written to be readable in the repository too. The hooks add the pages
that live elsewhere, translate links, let mkdocstrings draw the API and list the slides.

See also: `kubelab/RECIPES.md`.
"""

from __future__ import annotations

import json
import posixpath
import re
import subprocess
import sys
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parent.parent
# MkDocs loads this file by its path, and an installed kubelab does not include `website`.
sys.path.insert(0, str(ROOT))

from website import frame, lessons, reference, service_workers  # noqa: E402

# Pages outside docs/, and their names in the manual.
OUTSIDE_PAGES = {
    "README.md": "about.md",
    "CHANGELOG.md": "changes.md",
    "CONTRIBUTING.md": "contributing.md",
    "kubelab/README.md": "reference/source-index.md",
    "kubelab/RECIPES.md": "reference/recipes.md",
    "notebooks/README.md": "course.md",
    "notebooks/glossary.md": "glossary.md",
    "tests/README.md": "reference/testing.md",
    "website/README.md": "reference/site-internals.md",
}
# The answer key is not published. Teachers can find it in the repository.
UNPUBLISHED = "teaching/answers.md"
LINK = re.compile(r"\[([^\[\]]*)\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)")
LOGO_LINK = re.compile(r'<a href="[^"]*"(?=[^>]*\bmd-logo\b)')
TABLE_HEADER = re.compile(r"^\|.*\n\|[ |-]+\n", re.MULTILINE)
GLOSSARY_ROW = re.compile(r"^\| (.+?) \| (.+) \| (.+?) \|$", re.MULTILINE)
UNBOOSTED_TERM_LENGTH = 20


def build(folder: Path) -> None:
    """Build the manual into a folder. A broken link or reference fails the build."""
    command = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", str(folder)]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if result.returncode:
        raise RuntimeError(f"the MkDocs build failed:\n{result.stderr[-4000:]}")


def on_config(config: MkDocsConfig) -> None:
    """List every page of the teacher's guide in the navigation."""
    teaching = next(part["For teachers"] for part in config["nav"] if "For teachers" in part)
    for path in sorted((ROOT / "docs/teaching").glob("*.md")):
        if (name := f"teaching/{path.name}") not in (*teaching, UNPUBLISHED):
            teaching.append(name)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Add the outside pages, the logo, the stylesheet and the scripts."""
    generated = {name: (ROOT / path).read_text("utf-8") for path, name in OUTSIDE_PAGES.items()}
    generated["extra.css"] = (ROOT / "website/web/manual-extra.css").read_text("utf-8")
    generated["offline.js"] = (ROOT / "website/web/manual-offline.js").read_text("utf-8")
    generated["logo.svg"] = frame.load_logo()
    for name in (UNPUBLISHED, *generated):
        if file := files.get_file_from_path(name):
            files.remove(file)
    for name, content in generated.items():
        files.append(File.generated(config, name, content=content))
    return files


def _split_glossary(markdown: str) -> str:
    """Give each term a heading, because the search treats a whole table as one paragraph."""
    return GLOSSARY_ROW.sub(r"## \1\n\n\2 Explained in \3.\n", TABLE_HEADER.sub("", markdown))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Translate repository links into links within the site, and add what only the site has."""
    name = page.file.src_uri
    source = next((path for path in OUTSIDE_PAGES if OUTSIDE_PAGES[path] == name), f"docs/{name}")

    def translate(link: re.Match[str]) -> str:
        text, fragment = link[1], link[3] or ""
        path = posixpath.normpath(posixpath.join(posixpath.dirname(source), link[2]))
        target = OUTSIDE_PAGES.get(path, path.removeprefix("docs/"))
        if files.get_file_from_path(target):
            return (
                f"[{text}]({posixpath.relpath(target, posixpath.dirname(name) or '.')}{fragment})"
            )
        if not (ROOT / path).exists():
            return link[0]  # MkDocs reports the broken link.
        if path.endswith(".ipynb"):
            up, notebook = "../" * (name.count("/") + 1), path.removeprefix("notebooks/")
            address = f"course/lab/index.html?path={notebook}"
            # A link that names the file asks for the notebook itself.
            if ".ipynb" not in text:
                address = lessons.PAGES.get(notebook, address)
            return f'<a href="{up}{address}">{text}</a>'
        repository = frame.repository()
        return f"[{text}]({repository}/blob/main/{path}{fragment})" if repository else text

    if name == "glossary.md":
        markdown = _split_glossary(markdown)
    markdown = LINK.sub(translate, markdown).replace('src="docs/', 'src="')
    if name == "reference/api.md":
        # mkdocstrings adds the types and the attributes, which the plain page lacks.
        return markdown[: markdown.index("## `Cluster`")] + reference.api()
    if name == "teaching/slides.md":
        return f"{markdown}\n{reference.slide_links()}"
    return markdown


def on_post_page(output: str, page: Page, config: MkDocsConfig) -> str:
    """Make the logo lead to the site's front page, which is one folder above the manual."""
    home = "../" * (page.file.src_uri.count("/") + 1)
    return LOGO_LINK.sub(f'<a href="{home}"', output)


def _rank_terms(index_path: Path) -> None:
    """Favor short terms, because a search for "taint" also matches the rarer TaintToleration."""
    index = json.loads(index_path.read_text("utf-8"))
    for entry in index["docs"]:
        if entry["location"].startswith("glossary.html#"):
            entry["boost"] = UNBOOSTED_TERM_LENGTH / len(entry["title"])
    index_path.write_text(json.dumps(index, separators=(",", ":")), "utf-8")


def on_post_build(config: MkDocsConfig) -> None:
    """Rank the terms, and write a service worker that caches the manual."""
    folder = Path(config.site_dir)
    _rank_terms(folder / "search/search_index.json")
    # English search needs none of the theme's language packs.
    paths = [
        path
        for path in sorted(folder.rglob("*"))
        if path.is_file() and path.suffix != ".map" and "lunr" not in path.relative_to(folder).parts
    ]
    worker = service_workers.format_worker("manual-sw.js", folder, paths)
    (folder / "sw.js").write_text(worker, "utf-8")
