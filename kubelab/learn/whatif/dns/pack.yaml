format: 2
title: DNS and Services
order: [other-namespace, coredns-down, not-ready, outside-name, headless, network-policy]
