format: 2
title: DNS and Services
order: [coredns-down, no-match, wrong-port, other-namespace, not-ready, outside-name, network-policy]
