"""Released names that the node and network commands no longer use."""

from __future__ import annotations

import re

CURL_VALUES = {
    "-o": "output",
    "--output": "output",
    "-m": "all",
    "--max-time": "all",
    "--connect-timeout": "connect",
    "-H": "header",
    "--header": "header",
    "-X": "method",
    "--request": "method",
    "-w": "format",
    "--write-out": "format",
    "-d": "data",
    "--data": "data",
    "--cacert": "authority",
    "--resolve": "resolve",
    "--data-raw": "data",
    "--data-binary": "data",
    "--json": "json",
    "--url": "url",
    "-E": "certificate",
    "--cert": "certificate",
    "--key": "key",
    "-u": "user",
    "--user": "user",
    "-A": "User-Agent",
    "--user-agent": "User-Agent",
    "-b": "Cookie",
    "--cookie": "Cookie",
}
CURL_LONG = {
    "--silent": "s",
    "--show-error": "S",
    "--fail": "f",
    "--head": "I",
    "--verbose": "v",
    "--include": "i",
    "--insecure": "k",
    "--location": "L",
    "--remote-name": "O",
    "--no-progress-meter": "",
    "--compressed": "",
    "--http1.1": "",
}
# Combined short flags for journalctl, the last of which takes a value.
COMBINED_FLAGS = re.compile(r"-[a-mo-tv-z]*([un])(.*)")
# The long names of the short flags that take a value.
SHORT_VALUE_FLAGS = {
    "-n": "--name",
    "-s": "--state",
    "-p": "--pod",
    "-o": "--output",
    "-l": "--label",
}
VALUE_FLAGS = (
    *SHORT_VALUE_FLAGS.values(),
    "--tail",
    "--namespace",
    "--image",
    "--last",
    "--since",
    "--timeout",
)
GLOBAL_VALUE_FLAGS = ("-r", "--runtime-endpoint", "-i", "--image-endpoint", "-c", "--config", "-t")


class CommandLine:
    """A parsed command line: positional arguments, switches and flags with values."""

    def __init__(self, args: list[str]) -> None:
        self.words: list[str] = []
        self.values: dict[str, str] = {}
        self.on: dict[str, None] = {}
        rest = list(args)
        while rest:
            word = rest.pop(0)
            name, equals, held = word.partition("=")
            name = SHORT_VALUE_FLAGS.get(name, name)
            if self.words or not word.startswith("-"):
                # Everything after the first argument belongs to the command in the container.
                self.words.append(word)
            elif name in VALUE_FLAGS and (equals or rest):
                self.values[name] = held if equals else rest.pop(0)
            elif word.startswith("--"):
                self.on[word] = None
            else:
                # Short flags can be combined, as in `-aq`.
                self.on.update(dict.fromkeys(f"-{letter}" for letter in word[1:]))

    def has_switch(self, *names: str) -> bool:
        """Check whether any of the given switches is set."""
        return any(name in self.on for name in names)

    def get_string(self, name: str) -> str:
        """Return the value of a flag."""
        return self.values.get(name, "")


SHORT_FLAGS = {"f": "force", "y": "yes", "v": "v", "o": "output", "h": "help"}
