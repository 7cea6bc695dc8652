"""Check that no chapter tells an event before the chapter that tells one of its causes."""

from kubelab.explain.story import get_story


def find_early_chapters(cluster, start=1):
    """Yield a sentence for each chapter of the latest story that precedes its cause."""
    trace = cluster.trace
    story = get_story(cluster, len(trace))
    chapters = story.outline.chapters
    places = {event: at for at, one in reversed(list(enumerate(chapters))) for event in one.events}
    for at, chapter in enumerate(chapters):
        causes, visited = set(), set()
        for number in chapter.events:
            while number >= story.start and number not in visited:
                visited.add(number)
                causes.add(places.get(number, 0))
                event = trace[number - 1]
                request = event.detail.get("request_event", number)
                number = request if request < number else event.cause or 0
        if max(causes, default=0) > at:
            yield f"{chapter.title!r} precedes its cause, {chapters[max(causes)].title!r}"
