format: 9
title: Week 15
order: [peak, wiki]
