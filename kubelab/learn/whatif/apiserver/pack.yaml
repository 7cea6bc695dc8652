format: 2
title: API server
order: ["off", forbidden, invalid, conflict, crash-while-off, quota, stored]
