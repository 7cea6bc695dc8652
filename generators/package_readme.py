"""Turn the README into the package's description. Hatch runs this at every build or install.

PyPI cannot resolve relative links, so they lead to the repository, once it has an address.
"""

from __future__ import annotations

import re
from pathlib import Path

from hatchling.metadata.plugin.interface import MetadataHookInterface

IS_RELATIVE = r"(?!\w+:|#)"
IMAGE = re.compile(rf'(\bsrc(?:set)?="|!\[[^\]]*\]\(){IS_RELATIVE}')
LINK = re.compile(rf'(\bhref="|\]\(){IS_RELATIVE}')
END_OF_LINKS = "<!-- /badges -->"
INSTALLATION = """

```sh
pip install "kubelab[lab]"
kubelab lab    # open the course
```"""


def format_description(readme: str, repository: str) -> str:
    files = repository.replace("//github.com/", "//raw.githubusercontent.com/")
    text = IMAGE.sub(rf"\1{files}/main/", readme)
    text = LINK.sub(rf"\1{repository}/blob/main/", text)
    return text.replace(END_OF_LINKS, END_OF_LINKS + INSTALLATION)


class ReadmeHook(MetadataHookInterface):
    def update(self, metadata: dict[str, dict[str, str]]) -> None:
        text = Path(self.root, "README.md").read_text("utf-8")
        if repository := metadata.get("urls", {}).get("Repository"):
            text = format_description(text, repository)
        metadata["readme"] = {"content-type": "text/markdown", "text": text}
