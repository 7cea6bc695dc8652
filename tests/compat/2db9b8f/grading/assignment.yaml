title: Part three and week 8
items:
- ops-access/team
- ops-maintenance/empty-node
- ops-troubleshooting/incident-1
- ops-troubleshooting/incident-2
- ops-troubleshooting/incident-3
- week8/grow
