"""Run the command line and signal it at an exact moment. Usage: `SIGNAL MOMENT ARGUMENTS…`.

A signal sent from another process would rarely arrive at these moments.
"""

from __future__ import annotations

import os
import signal
import sys
from pathlib import Path

from kubelab.cli.main import main as kubelab
from kubelab.learn.packs.playing.stage import Stage

# Moments just after a temporary file or folder is created, before its cleanup is registered.
MADE = {
    "first-file": "*",  # Python creates this to test whether the folder is writable.
    "own-folder": "kubelab-*",
    "key-folder": "tmp????????",
    "programs": "kubelab-*/bin",
}
MOMENTS = ("cluster-starts", *MADE)


def has_come(moment: str, frame, event: str, called) -> bool:
    """Check whether a profiler event marks the given moment."""
    if moment not in MADE:
        return event == "call" and frame.f_code is Stage.__init__.__code__
    made = event == "c_return" and called in (os.open, os.mkdir)
    return made and any(Path(os.environ["TMPDIR"]).glob(MADE[moment]))


def main(name: str, moment: str, *arguments: str) -> int:
    """Run kubelab and raise the signal when the moment arrives."""

    def watch(*told) -> None:
        if has_come(moment, *told):
            sys.setprofile(None)
            signal.raise_signal(signal.Signals[name])

    sys.setprofile(watch)
    return kubelab(list(arguments))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
