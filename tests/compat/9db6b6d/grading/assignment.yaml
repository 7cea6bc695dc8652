title: Week 3
items:
- 15.4
- id: week3/label
  points: 2.5
