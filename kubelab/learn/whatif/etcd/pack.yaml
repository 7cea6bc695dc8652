format: 2
title: etcd
order: [down, leader-dies, race, no-quorum, isolated-leader, restore, lease]
