title: Lesson 3, traffic and week 12
items:
- your-app/write
- app-traffic/publish
- week12/migrate
- week12/theme
- week12/viewer
- week12/second-app
