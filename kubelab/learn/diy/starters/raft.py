from kubelab import diy


class MyRaft(diy.Raft):
    def start(self):
        self.set_timer(1.5)

    def on_timeout(self):
        # TODO: a leader sends heartbeats. Any other member starts an election.
        self.set_timer(1.5)

    def on_message(self, sender, message):
        # TODO: handle request_vote, vote_result, append_entries and append_result.
        pass

    def propose(self, command):
        # TODO (stage 3): append the command to the log, and send it to the followers.
        pass
