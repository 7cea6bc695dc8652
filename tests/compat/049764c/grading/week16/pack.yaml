format: 9
title: Week 16
order: [drain, secret]
