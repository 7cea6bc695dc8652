format: 1
title: Certified Kubernetes Administrator
licence: Apache-2.0
# The weight of each domain in the exam, and the course notebooks that cover it.
domains:
  troubleshooting: {weight: 30, notebooks: [02, 13, 17, 21]}
  architecture: {weight: 25, notebooks: [03, 05, 06, 19, 31]}
  networking: {weight: 20, notebooks: [13, 14, 15, 19]}
  workloads: {weight: 15, notebooks: [07, 08, 09, 16]}
  storage: {weight: 10, notebooks: [04, 09, 10]}
