"""What a lesson's Python cells call: `predict`, `check`, `hint`, `incident` and `report`."""
