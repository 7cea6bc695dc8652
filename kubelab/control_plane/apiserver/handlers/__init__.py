"""Request handling: decoding bodies, get, list, watch, patch and response formats."""
