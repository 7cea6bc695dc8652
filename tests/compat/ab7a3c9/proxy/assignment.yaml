title: A backup on localhost
items:
- week10b/proxy
