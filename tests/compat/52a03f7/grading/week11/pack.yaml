format: 6
title: Week 11
