"""Record the project's GitHub URL in the README, the metadata and the Colab notebook.

    python scripts/set_repository.py https://github.com/OWNER/NAME

Run it again if the repository moves. The site reads the URL from pyproject.toml.
"""

from __future__ import annotations

import argparse
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GITHUB_URL = re.compile(r"https://github\.com/([A-Za-z0-9-]+/[\w.-]+?)(?:\.git)?/?", re.ASCII)
COLAB_NOTEBOOK = "colab/start.ipynb"
FILES = ("README.md", "pyproject.toml", "CITATION.cff", COLAB_NOTEBOOK)
BADGES = re.compile(r"<!-- badges -->.*?<!-- /badges -->", re.DOTALL)


def format_badges(slug: str) -> str:
    """Return the README's links to the site, to Binder, to Colab and to the build."""
    owner, name = slug.split("/")
    host = f"{owner.lower()}.github.io"
    # GitHub Pages serves a repository that is named after its host at the root.
    site = f"https://{host}" if name.lower() == host else f"https://{host}/{name}"
    binder = f"https://mybinder.org/v2/gh/{slug}/HEAD?urlpath=lab/tree/notebooks/0-start.ipynb"
    colab = "https://colab.research.google.com"
    notebook = f"{colab}/github/{slug}/blob/main/{COLAB_NOTEBOOK}"
    workflow = f"https://github.com/{slug}/actions/workflows/site.yml"
    return f"""\
<!-- badges -->
[![Open in Binder](https://mybinder.org/badge_logo.svg)]({binder})
[![Open in Colab]({colab}/assets/colab-badge.svg)]({notebook})
[![Build status]({workflow}/badge.svg)]({workflow})

**[Try it in your browser]({site}/):** step through the [gallery]({site}/gallery/), or
[start the course]({site}/course/lab/index.html?path=0-start.ipynb).
<!-- /badges -->"""


def set_repository(url: str, root: Path = ROOT) -> None:
    """Write the URL into all of `FILES`, or raise ValueError and change none of them."""
    match = GITHUB_URL.fullmatch(url)
    if match is None:
        raise ValueError(f"expected a URL like https://github.com/OWNER/NAME, got {url!r}")
    slug = match[1]
    url = f"https://github.com/{slug}"
    paths = [root / name for name in FILES]
    readme, pyproject, citation, notebook = (path.read_text("utf-8") for path in paths)

    readme, count = BADGES.subn(format_badges(slug), readme)
    if not count:
        raise ValueError("README.md needs the markers <!-- badges --> and <!-- /badges -->")

    if "[project.urls]\n" not in pyproject:
        pyproject = pyproject.replace("[project.scripts]", "[project.urls]\n\n[project.scripts]")
    pyproject = re.sub(r"^(Repository|Issues) = .*\n", "", pyproject, flags=re.MULTILINE)
    urls = f'[project.urls]\nRepository = "{url}"\nIssues = "{url}/issues"\n'
    pyproject = pyproject.replace("[project.urls]\n", urls)

    citation = re.sub(r"^repository-code: .*\n", "", citation, flags=re.MULTILINE)
    citation += f"repository-code: {url}\n"

    notebook = re.sub(r"git\+[\w:/.-]+", f"git+{url}", notebook)

    for path, text in zip(paths, (readme, pyproject, citation, notebook), strict=True):
        path.write_text(text, "utf-8", newline="\n")


def main() -> None:
    parser = argparse.ArgumentParser(description="Record the project's GitHub URL.")
    parser.add_argument("url", help="https://github.com/OWNER/NAME")
    try:
        set_repository(parser.parse_args().url)
    except ValueError as error:
        parser.error(str(error))


if __name__ == "__main__":
    main()
