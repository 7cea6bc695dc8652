"""Which commands each role may run, compared with a real control plane."""
