"""The hints of the Raft lab, one for each rule."""

CAMPAIGN = (
    "When the timer of a follower or candidate expires, it adds 1 to its term, becomes a "
    "candidate, votes for itself and asks its peers for their votes."
)
TIMEOUT = (
    "A follower or candidate always needs a running election timer, with a timeout between 1 "
    "and 2 seconds."
)
SPLIT_VOTE = (
    "Members with equal timeouts split the vote again and again, so use self.random to choose "
    "each timeout."
)
HIGHER_TERM = (
    "Any message with a higher term makes a member take that term, clear its vote and become a "
    "follower."
)
LOWER_TERM = "A message with a lower term than yours must have no effect."
KEEP_TERM = "A member's term never decreases, even in a restart."
ONE_VOTE = (
    "Vote for at most one candidate in a term. Record the vote in voted_for, and keep it until "
    "the term increases, even in a restart."
)
VOTE_TIMER = "A member that grants its vote also resets its timer."
MAJORITY = (
    "A candidate wins with the votes of more than half of all members, including its own. Count "
    "each voter once, and only if it granted its vote in this term."
)
HEARTBEAT = (
    "From the moment that it is elected, a leader sends append_entries to every peer every 0.1 s."
)
FOLLOW = (
    "A member that gets append_entries in its current term becomes a follower, sets leader and "
    "resets its timer, even if it rejects the entries."
)
UP_TO_DATE = (
    "A candidate's log is up to date if its last entry has a higher term than yours, or the "
    "same term and at least the same index. Vote for such a candidate, and for no other."
)
PROPOSE = "propose appends one entry, with the current term."
CONSISTENCY = (
    "Accept append_entries, even a heartbeat, only if you have an entry at prev_index with the "
    "term prev_term. Store its entries directly after that one."
)
SEND_ENTRIES = (
    "The leader must send the entries that directly follow prev_index in its log, unchanged and "
    "in order. prev_index is the follower's next index minus 1."
)
COPY = "Store each entry unchanged. It keeps the term in which it was proposed."
CATCH_UP = (
    "Every append_entries carries the entries from the follower's next index onward. After a "
    "rejection, lower that index and try again."
)
NEXT_INDEX = (
    "A follower's next index starts at the leader's last index plus 1 after each election, and "
    "stays between 1 and that value as the log grows."
)
REPLY_INDEX = (
    "A successful reply confirms the log only up to the last entry of the request. Entries "
    "after that may be left over from another leader."
)
MATCH_INDEX = (
    "Commit an entry only when a majority has confirmed it. A match index starts at 0 after "
    "each election, and rises only to what a successful reply in that term confirms."
)
LATE_REPLY = (
    "A successful reply can be an old one, so it may raise the match index and the next index "
    "but never lower them."
)
COMMIT = (
    "The leader raises commit_index to the highest index that a majority has stored, counting "
    "itself. A single member is its own majority."
)
FOLLOWER_COMMIT = (
    "A follower raises its commit_index to the leader's, but not beyond the last entry that the "
    "message has confirmed."
)
KEEP_COMMIT = "commit_index only rises. A delayed message or a new leader can carry a lower one."
KEEP_ENTRIES = (
    "Remove an entry only if a new one has a different term at the same index. The message may "
    "be an old one that was delayed."
)
TRUNCATE = "When an entry conflicts with a new one, remove it and all that follow it."
OWN_TERM = (
    "Count copies only for entries of your own term. An earlier entry becomes committed when a "
    "later one does."
)
KEEP_LOG = "The log survives a restart, so start must leave it as it is."
INDEXES = (
    "Entry i is self.log[i - 1], and entry 0 counts as having term 0. Another member's log can "
    "be longer or shorter than yours, so check an index before you use it."
)
LEADER_INDEXES = (
    "A next index or match index may point outside the leader's log. Reset both after each "
    "election, raise them only to what a reply confirms, and keep the next index at 1 or more."
)
