format: 1
title: Kubernetes and Cloud Native Associate
licence: Apache-2.0
# The weight of each domain in the exam, and the course notebooks that cover it.
domains:
  fundamentals: {weight: 44, notebooks: [01, 02, 03, 06]}
  orchestration: {weight: 28, notebooks: [12, 13, 14]}
  delivery: {weight: 16, notebooks: [16, 18]}
  architecture: {weight: 12, notebooks: [08, 16]}
