"""The architecture map: every component and link in a fixed place, with live messages.

`steps.py` chooses the events to stop at and the messages that belong to each. `frame.py` collects
what there is to see. `facts` compares that with the start of the story to get etcd's cards, the
pods' marks and what stands in the way.
`layout.py` assigns places and routes, and `picture` draws the parts.
"""
