# `kubelab.diy` is an alias, which editors and type checkers cannot follow without this stub.
from kubelab.learn.diy import *  # noqa: F403
