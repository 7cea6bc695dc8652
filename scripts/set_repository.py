"""Record the project's GitHub URL in the README, the manual, the metadata and the Colab notebook.

    python scripts/set_repository.py https://github.com/OWNER/NAME

Run it again if the repository moves, and for each release, because the link to Binder names the
version's tag. The site reads the URL from pyproject.toml. The script runs no command itself, and
prints those that publish the result (see docs/reference/publishing.md).
"""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GITHUB_URL = re.compile(r"https://github\.com/([A-Za-z0-9-]+/[\w.-]+?)(?:\.git)?/?", re.ASCII)
COLAB_NOTEBOOK = "colab/start.ipynb"
FILES = ("README.md", "pyproject.toml", "CITATION.cff", COLAB_NOTEBOOK)
BADGES = re.compile(r"<!-- badges -->.*?<!-- /badges -->", re.DOTALL)
# The pages write `URL` for the address, and explain it with this sentence.
PLACEHOLDER = re.compile(r"(?:(?<=git\+)|(?<=git clone )|(?<=repo=)|(?<=-c ))URL\b|(?<=`)URL(?=`)")
# Until there is an address, the pages install into one's own Jupyter from the clone.
CLONE_PATH = "/path/to/clone"
EXPLANATION = re.compile(r" `URL` is the address of the repository\.".replace(" ", r"\s+"))


def format_site_url(slug: str) -> str:
    owner, name = slug.split("/")
    host = f"{owner.lower()}.github.io"
    # GitHub Pages serves a repository that is named after its host at the root.
    return f"https://{host}" if name.lower() == host else f"https://{host}/{name}"


def read_tag(root: Path) -> str:
    """Return the Git tag of the current version."""
    source = (root / "kubelab/__init__.py").read_text("utf-8")
    (version,) = re.findall(r'(?m)^__version__ = "(.+)"$', source)
    return f"v{version}"


def format_links(slug: str, tag: str) -> str:
    """Return the README's first links. Badges would make the site load from other hosts."""
    site = format_site_url(slug)
    # With a branch, Binder would build a new image after every push.
    binder = f"https://mybinder.org/v2/gh/{slug}/{tag}?urlpath=lab/tree/notebooks/0-start.ipynb"
    colab = f"https://colab.research.google.com/github/{slug}/blob/main/{COLAB_NOTEBOOK}"
    return f"""\
<!-- badges -->
**[Try it in your browser]({site}/):** step through the [gallery]({site}/gallery/), or
[start the course]({site}/lessons/). It also opens in [Binder]({binder}) and [Colab]({colab}).
<!-- /badges -->"""


def fill_in(text: str, url: str, previous: str) -> str:
    """Replace the placeholders in a page, and the URL that an earlier run has written."""
    if previous:
        text = re.sub(rf"{re.escape(previous)}(?!\.?[\w-])", url, text)
    text = text.replace(f"pip install {CLONE_PATH}", f"pip install git+{url}")
    return PLACEHOLDER.sub(url, EXPLANATION.sub("", text))


def set_urls(pyproject: str, slug: str) -> str:
    url, site = f"https://github.com/{slug}", format_site_url(slug)
    urls = {
        "Homepage": f"{site}/",
        "Documentation": f"{site}/manual/",
        "Repository": url,
        "Issues": f"{url}/issues",
    }
    if "[project.urls]\n" not in pyproject:
        pyproject = pyproject.replace("[project.scripts]", "[project.urls]\n\n[project.scripts]")
    pyproject = re.sub(rf"(?m)^({'|'.join(urls)}) = .*\n", "", pyproject)
    rows = "".join(f'{name} = "{address}"\n' for name, address in urls.items())
    return pyproject.replace("[project.urls]\n", f"[project.urls]\n{rows}")


def set_repository(url: str, root: Path = ROOT) -> str:
    """Write the URL into `FILES` and the manual, and return it in its usual form.

    Raises:
        ValueError: The URL is not that of a GitHub repository. Nothing has been changed.
    """
    match = GITHUB_URL.fullmatch(url)
    if match is None:
        raise ValueError(f"expected a URL like https://github.com/OWNER/NAME, got {url!r}")
    slug = match[1]
    url = f"https://github.com/{slug}"
    readme, pyproject, citation, notebook = (root / name for name in FILES)
    settings = pyproject.read_text("utf-8")
    previous = "".join(re.findall(r'(?m)^Repository = "(.+)"$', settings))
    pages = [readme, notebook, *root.glob("docs/**/*.md")]
    texts = {path: fill_in(path.read_text("utf-8"), url, previous) for path in pages}

    texts[readme], count = BADGES.subn(format_links(slug, read_tag(root)), texts[readme])
    if not count:
        raise ValueError("README.md needs the markers <!-- badges --> and <!-- /badges -->")
    texts[pyproject] = set_urls(settings, slug)
    texts[citation] = re.sub(r"(?m)^repository-code: .*\n", "", citation.read_text("utf-8"))
    texts[citation] += f"repository-code: {url}\n"

    for path, text in texts.items():
        path.write_text(text, "utf-8", newline="\n")
    return url


def format_next_steps(url: str, tag: str) -> str:
    """Return the commands that publish the clone. They push to the URL, so it needs no remote."""
    return f"""\
The files now name {url}. Create that repository, empty and public, and in its settings:

  - under Pages, set the source to "GitHub Actions"
  - turn on private vulnerability reporting

Then paste these commands in the clone:

git commit --all --message "Record the repository's address for {tag}"
git tag {tag}
git push --atomic {url} HEAD:refs/heads/main {tag}

When the workflow `site` has finished, open the links at the top of the README.
"""


def main() -> None:
    parser = argparse.ArgumentParser(description="Record the project's GitHub URL.")
    parser.add_argument("url", help="https://github.com/OWNER/NAME")
    try:
        url = set_repository(parser.parse_args().url)
    except ValueError as error:
        parser.error(str(error))
    sys.stdout.write(format_next_steps(url, read_tag(ROOT)))


if __name__ == "__main__":
    main()
