title: Week 3
items:
- quotas
- {id: week3/outage, points: 2}
- 00/repair
- 02/symptom
- 07/pending
- cka/node-port
