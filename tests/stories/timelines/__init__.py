"""Controller timelines: commands run against a whole cluster, and the changes in each second."""
