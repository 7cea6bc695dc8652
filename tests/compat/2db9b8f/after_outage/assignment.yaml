title: Week 9
items:
- week9/canary
