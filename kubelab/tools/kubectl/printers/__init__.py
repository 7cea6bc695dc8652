"""kubectl's output formats: tables, JSON, YAML and templates."""
