"""Reach an ending as a user does: type a line, and press End."""

from tests.support.page import Page


def press(page, command):
    page.ask(command)
    while page.head["searching"]:
        page.ask(command)


def enter(page, *lines):
    for line in lines:
        page.ask("type", kind="feed", text=line)
    return page


def read_ending(page):
    """Press End, and return the headline and the sentences below it."""
    press(page, "finish")
    return page.head["sentence"]["text"]


def play_lines(cluster, *lines):
    """Type lines into a cluster's workbench, with End after each, and return its page."""
    page = Page(cluster.show())
    for line in lines:
        read_ending(enter(page, line))
    return page


def tell_ending(cluster, *lines):
    """Return the visible ending of the last line."""
    return play_lines(cluster, *lines).head["sentence"]["text"]
