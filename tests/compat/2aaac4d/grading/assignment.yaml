title: Part two and week 7
items:
- app-configuration/move-settings
- app-releases/no-downtime
- app-storage/keep-data
- app-jobs/repair
- app-traffic/publish
- app-autoscaling/rush
- cka/node-port
- week7/color
- week7/canary
- week7/shared
