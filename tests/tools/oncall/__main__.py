"""Check kubelab's answers against a real control plane.

Run `python -m tests.tools.oncall [SITUATION …]`.

A number is the seed of a randomly generated situation. `drain` and `lose` also accept a seed.
"""

import sys

from tests.tools.oncall.judge import main

if __name__ == "__main__":
    sys.exit(bool(main(sys.argv[1:])))
