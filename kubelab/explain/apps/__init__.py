"""What an app uses: its disks, its configuration and its autoscaler.

See also: `kubelab/RECIPES.md`.
"""
