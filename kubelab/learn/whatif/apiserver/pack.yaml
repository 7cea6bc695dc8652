format: 2
title: API server
order: ["off", forbidden, invalid, crash-while-off, quota, namespace-deleted, stored]
