"""`kubectl create` and its subcommands."""
