"""Record the stages that a request passes through, and what each one does to its object."""
