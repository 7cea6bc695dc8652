"""The student's seed, which varies the order of options and the clusters that test exercises."""

from __future__ import annotations

import os

from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import Entries

SEED_VARIABLE = "KUBELAB_STUDENT_SEED"
# The progress entry that holds the seed that was set last, and the default of all notebooks.
SEED_ENTRY = "seed"


def set_seed(seed: int) -> None:
    """Use a personal seed in this notebook, if your teacher has given you one.

    The seed shuffles the options of each question, and `check` uses it to build the clusters on
    which exercises are tested. Setting the environment variable `KUBELAB_STUDENT_SEED` has the same
    effect for all notebooks.

    Args:
        seed: A non-negative integer. The default seed, 0, keeps the options in their usual order.

    Raises:
        ValueError: The seed is not a non-negative integer.

    Example:
        >>> learn.set_seed(0)
    """
    if type(seed) is not int or seed < 0:
        raise ValueError(f"seed must be a non-negative integer, got {seed!r}")
    os.environ[SEED_VARIABLE] = str(seed)
    if seed != _get_saved_seed("last"):
        # `save_work` may run in another notebook. The new seed also replaces a restored one.
        store = get_progress_store()
        store.get_entry(SEED_ENTRY).update(last=seed, restored=0)
        store.save()


def keep_seed(seed: int) -> None:
    """Make a seed the default of all notebooks. Raises ValueError if another one overrides it."""
    if os.environ.get(SEED_VARIABLE, "").strip() and get_seed() != seed:
        raise ValueError(f"`set_seed` or {SEED_VARIABLE} has already set it to {get_seed()}")
    store = get_progress_store()
    store.get_entry(SEED_ENTRY).update(last=seed, restored=seed)
    store.save()


def get_seed() -> int:
    """Return the student's seed, or 0. Raise ValueError if the environment holds an invalid one."""
    text = os.environ.get(SEED_VARIABLE, "").strip() or str(_get_saved_seed("restored"))
    if not text.isdecimal():
        raise ValueError(f"{SEED_VARIABLE} must be a non-negative integer, got {text!r}")
    return int(text)


def has_seed() -> bool:
    """Check whether the student has chosen a seed, which may be 0."""
    return bool(get_progress_store().entries.get(SEED_ENTRY) or os.environ.get(SEED_VARIABLE))


def find_last_seed() -> int:
    """Return this notebook's seed, or else the one that another notebook has set."""
    return get_seed() or _get_saved_seed("last")


def restore_seed(seed: int) -> bool:
    """Make a seed the default of all notebooks, or return False if the student has another one."""
    if not seed or find_last_seed() not in (0, seed):
        return False
    get_progress_store().get_entry(SEED_ENTRY).update(last=seed, restored=seed)
    if not get_seed():
        del os.environ[SEED_VARIABLE]
    return True


def _get_saved_seed(name: str) -> int:
    return read_seed(get_progress_store().entries, name)


def read_seed(entries: Entries, name: str = "last") -> int:
    """Return a seed from the entries of any progress file, or 0."""
    seed = entries.get(SEED_ENTRY, {}).get(name)
    return seed if type(seed) is int and seed > 0 else 0
