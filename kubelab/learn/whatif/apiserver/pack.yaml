format: 2
title: API server
order: ["off", crash-while-off, forbidden, invalid, quota, namespace-deleted, stored]
