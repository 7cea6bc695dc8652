format: 7
title: Week 12
order: [refused, migrate, theme, viewer, second-app]
