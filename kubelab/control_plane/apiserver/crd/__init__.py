"""CustomResourceDefinitions: their lifecycle, discovery and conversion webhooks."""
