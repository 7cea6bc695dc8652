"""`python -m tests.stories.realplane [--live | --record] [STORY …]`: plays stories and compares."""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.stories.realplane import control_plane, playing
from tests.stories.realplane.story import Story

# The number of stories that run concurrently on the real side. They spend most of the time waiting.
TOGETHER = 6


def main() -> int:
    """Run the requested stories, and return 0 if they all match."""
    known = playing.stories()
    parser = argparse.ArgumentParser(prog="python -m tests.stories.realplane", description=__doc__)
    how = parser.add_mutually_exclusive_group()
    how.add_argument("--live", action="store_true", help="play the real side too, now")
    how.add_argument("--record", action="store_true", help="play the real side, keep its answers")
    parser.add_argument("stories", nargs="*", metavar="STORY", help=", ".join(known))
    options = parser.parse_args()
    unknown = sorted({*options.stories} - {*known})
    if unknown:
        parser.error(f"no story is named {unknown[0]}; there are {', '.join(known)}")
    chosen = {name: known[name] for name in options.stories or known}
    # Exit cleanly on SIGTERM, so that the real control plane is stopped too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    heard: dict[str, Any] = {}
    if options.live or options.record:
        if lacking := control_plane.missing():
            parser.error(lacking)
        heard = hear(chosen, keep=options.record)
    if options.record:
        return 0 if len(heard) == len(chosen) else 1
    agree = sum([told(name, story, heard.get(name)) for name, story in chosen.items()])
    print(f"{agree}/{len(chosen)} stories agree")
    return 0 if agree == len(chosen) else 1


def told(name: str, story: dict[str, Any], real: Any) -> bool:
    """Run one story on kubelab and print the comparison."""
    found, accepted = playing.play(name, story, real)
    more = f" ({accepted} accepted)" if accepted else ""
    print(f"{'NO' if found else 'ok'} {name}: {story['about']}{more}", flush=True)
    for line in found:
        print("    ", line if len(line) < 900 else f"{line[:900]}…")
    return not found


def hear(stories: dict[str, Any], *, keep: bool) -> dict[str, Any]:
    """Run stories on the real side. Those that need exclusive use of the nodes run last."""
    with contextlib.closing(control_plane.ControlPlane()) as real:

        def tell(name: str) -> tuple[str, Any]:
            story, start = Story(name, stories[name]["steps"], real), time.monotonic()
            try:
                seen = story.tell()
                if keep:
                    playing.keep(name, stories[name], seen)
                return name, seen
            except Exception:
                traceback.print_exc()
                return name, None
            finally:
                story.clean()
                seconds = time.monotonic() - start
                print(f"heard {name} in {seconds:.0f} s", file=sys.stderr, flush=True)

        alone = [name for name, story in stories.items() if story.get("alone")]
        with ThreadPoolExecutor(TOGETHER) as pool:
            heard = list(pool.map(tell, [name for name in stories if name not in alone]))
        heard += [tell(name) for name in alone]
    return {name: seen for name, seen in heard if seen is not None}


if __name__ == "__main__":
    sys.exit(main())
