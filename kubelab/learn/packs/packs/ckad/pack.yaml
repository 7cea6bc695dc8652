format: 1
title: Certified Kubernetes Application Developer
licence: Apache-2.0
# The weight of each domain in the exam, and the course notebooks that cover it.
domains:
  environment: {weight: 25, notebooks: [11, 19, 20]}
  design: {weight: 20, notebooks: [01, 10, 11]}
  deployment: {weight: 20, notebooks: [16, 18]}
  networking: {weight: 20, notebooks: [13, 14, 19]}
  observability: {weight: 15, notebooks: [11, 17, 21]}
