format: 2
title: DNS and Services
order: [coredns-down, no-match, other-namespace, not-ready, service-deleted, outside-name, network-policy]
