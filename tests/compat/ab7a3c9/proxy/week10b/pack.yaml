format: 6
title: Proxies
