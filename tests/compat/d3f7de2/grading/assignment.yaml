title: Your first app and week 7
items:
- your-app/write
- week7/color
- week7/canary
