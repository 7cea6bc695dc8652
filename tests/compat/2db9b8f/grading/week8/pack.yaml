format: 5
title: Week 8
