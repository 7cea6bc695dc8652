format: 1
title: Week 3
author: A teacher
domains:
  basics: {weight: 2, notebooks: ["02"]}
order: [label]
