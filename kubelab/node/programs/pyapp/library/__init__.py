"""The modules that an app imports in place of those that would touch the host.

Each `create_*` function takes the app's interpreter and returns a module's attributes.

See also: `docs/reference/own-images.md`.
"""
