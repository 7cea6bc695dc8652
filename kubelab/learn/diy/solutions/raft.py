"""Raft: the members elect a leader, and the leader copies its log to a majority.

Log indexes start at 1, so the entry with index i is `self.log[i - 1]`. Section numbers refer to
the Raft paper (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm").
"""

from kubelab import diy

HEARTBEAT_SECONDS = 0.1


class SimpleRaft(diy.Raft):
    def start(self):
        self.majority = (len(self.peers) + 1) // 2 + 1
        self.reset_election_timer()

    def reset_election_timer(self):
        # Members with equal timeouts would split the vote again and again (5.2).
        self.set_timer(1 + self.random())

    def term_at(self, index):
        return self.log[index - 1]["term"] if index else 0

    def post(self, peer, type, **fields):
        self.send(peer, {"type": type, "term": self.term, **fields})

    def on_timeout(self):
        if self.role == "leader":
            self.replicate()
            return
        self.term += 1
        self.role, self.leader, self.voted_for = "candidate", None, self.name
        self.votes = {self.name}
        self.reset_election_timer()
        last = len(self.log)
        for peer in self.peers:
            self.post(peer, "request_vote", last_index=last, last_term=self.term_at(last))
        self.count_votes()

    def on_message(self, sender, message):
        if message["term"] > self.term:
            if self.role == "leader":
                self.reset_election_timer()
            self.term = message["term"]
            self.role, self.leader, self.voted_for = "follower", None, None
        # A stale sender needs no reply, because the current leader's heartbeats will reach it.
        if message["term"] == self.term:
            getattr(self, "on_" + message["type"])(sender, message)

    # Elections.

    def on_request_vote(self, sender, message):
        # Only a candidate with an up-to-date log is sure to have every committed entry (5.4.1).
        own_log = (self.term_at(len(self.log)), len(self.log))
        is_up_to_date = (message["last_term"], message["last_index"]) >= own_log
        granted = is_up_to_date and self.voted_for in (None, sender)
        if granted:
            self.voted_for = sender
            self.reset_election_timer()
        self.post(sender, "vote_result", granted=granted)

    def on_vote_result(self, sender, message):
        if self.role == "candidate" and message["granted"]:
            self.votes.add(sender)
            self.count_votes()

    def count_votes(self):
        if len(self.votes) >= self.majority:
            self.role, self.leader = "leader", self.name
            self.next_index = dict.fromkeys(self.peers, len(self.log) + 1)
            self.match_index = dict.fromkeys(self.peers, 0)
            self.replicate()

    # Log replication.

    def propose(self, command):
        self.log.append({"term": self.term, "command": command})
        self.replicate()
        self.advance_commit()

    def replicate(self):
        self.set_timer(HEARTBEAT_SECONDS)
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer):
        previous = self.next_index[peer] - 1
        self.post(
            peer,
            "append_entries",
            prev_index=previous,
            prev_term=self.term_at(previous),
            entries=self.log[previous:],
            commit_index=self.commit_index,
        )

    def on_append_entries(self, sender, message):
        self.role, self.leader = "follower", sender
        self.reset_election_timer()
        index = message["prev_index"]
        if index > len(self.log) or self.term_at(index) != message["prev_term"]:
            self.post(sender, "append_result", success=False, index=min(index - 1, len(self.log)))
            return
        for entry in message["entries"]:
            index += 1
            # Keep the entries that match, because this message may be an old one (5.3).
            if index > len(self.log) or self.term_at(index) != entry["term"]:
                self.log[index - 1 :] = [entry]
        self.commit_index = max(self.commit_index, min(message["commit_index"], index))
        self.post(sender, "append_result", success=True, index=index)

    def on_append_result(self, sender, message):
        if self.role != "leader":
            return
        if message["success"]:
            self.match_index[sender] = max(self.match_index[sender], message["index"])
            self.next_index[sender] = self.match_index[sender] + 1
            self.advance_commit()
        elif message["index"] + 1 < self.next_index[sender]:
            self.next_index[sender] = message["index"] + 1
            self.send_entries(sender)

    def advance_commit(self):
        stored = sorted([len(self.log), *self.match_index.values()], reverse=True)
        index = stored[self.majority - 1]
        # An entry from an earlier term can still be overwritten, even on a majority (5.4.2).
        if index > self.commit_index and self.term_at(index) == self.term:
            self.commit_index = index
            self.replicate()
