"""The hints of the key-value store lab, one for each rule."""

COUNTER = (
    "The store has one counter, which starts at the revision that load receives. Each "
    "successful commit adds exactly 1 to it and returns it."
)
RECORD = "A record has the value that was written, and the revision of the commit that wrote it."
KEYS = (
    "A key exists from when it is loaded or written until a commit gives it the value None. "
    "Nothing else removes it."
)
PREFIX = "Include exactly the keys that start with the prefix."
SORTED = "list returns its records sorted by key."
EXPECTED = (
    "Every expected revision must equal the key's current one, including for keys that the "
    "commit does not write."
)
ABSENT = "A key that does not exist counts as revision 0, even if it existed before."
ATOMIC = "A commit that returns None must change nothing at all, so check every expectation first."
ORDER = "changes returns the oldest change first, whichever keys the changes belong to."
AFTER = "changes returns only the changes whose revision is greater than after."
DELETIONS = (
    "A deletion is a change too. Its record has the value None and the revision of the commit "
    "that deleted the key."
)
HISTORY = (
    "A watcher needs every change after its revision exactly once, including values that have "
    "since been overwritten."
)
AVAILABLE = (
    "Unless after is lower than the revision of load or of the last compaction, changes returns "
    "a list, even an empty one."
)
COMPACTED = (
    "If after is lower than the revision of load or of the last compaction, changes returns "
    "None, whatever the prefix."
)
COMPACT = (
    "compact forgets only the changes up to and including its revision. Later changes and the "
    "current records stay."
)
