"""The law that an ending is a headline and at most two short sentences about its action."""

import re

MAX_SENTENCES, MAX_REASON_LENGTH, MAX_LENGTH = 2, 210, 300


def check_length(cluster, chapter, shown=None):
    """Yield what is too much. `shown` is the line below the headline, to which a view can add."""
    why = chapter.why if shown is None else shown
    if len(re.findall(r"[.…](?: |$)", re.sub("“.*?”", "", why))) > MAX_SENTENCES:
        yield f"more than {MAX_SENTENCES} sentences: {why}"
    if len(chapter.why) > MAX_REASON_LENGTH or len(chapter.title + why) > MAX_LENGTH:
        yield f"too long: {chapter.title}. {why}"
    if "not tested" in why:
        yield f"what was not tested belongs in Details: {why}"
    headline = chapter.ending.headline.problem
    causes = [one.root_cause for one in (headline.chain if headline else ())]
    causes += [one.trigger.root_cause for one in chapter.ending.stalls if one.trigger]
    sentences = why.lower().rstrip(".").split(". ")
    for problem in chapter.ending.earlier:
        if problem.root_cause not in causes and problem.text.lower() in sentences:
            yield f"an older problem belongs in Details, or after “Also”: {why}"
