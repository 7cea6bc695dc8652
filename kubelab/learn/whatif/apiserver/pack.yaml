format: 2
title: API server
order: ["off", forbidden, quota, one-of-two, stored]
