format: 5
