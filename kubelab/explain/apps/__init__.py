"""What an app uses: its disks, its configuration and its autoscaler."""
