"""Dynamic resource allocation: tracking devices and allocating them to claims."""
