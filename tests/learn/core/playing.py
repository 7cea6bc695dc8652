"""What a learner does in an experiment after its verdict."""

import re

from kubelab.views.core.controls.journal import get_journal


def type_command(page, command):
    """Type a command below the picture, and return its output."""
    assert page.head["console"]["accepts_typing"]
    page.ask("type", kind="feed", text=command)
    return read_output(page)


def read_output(page):
    return get_journal(page.live.view.cluster).last_output


def follow_suggestion(page):
    """Type the commands that the verdict suggests, and return the output of the last one."""
    commands = re.findall("`(.*?)`", page.head["experiment"]["suggestion"])
    return [type_command(page, command) for command in commands][-1]


def press_end(page):
    """Press End, and return the headline."""
    page.ask("finish")
    while page.head["searching"]:
        page.ask("finish")
    return page.head["sentence"]["text"]


def assert_in_order(headlines, *phrases):
    assert re.search(".*".join(map(re.escape, phrases)), " ".join(headlines)), headlines
