format: 2
title: etcd
order: [leader-dies, race, no-quorum, isolated-leader, four-members, history, lease]
