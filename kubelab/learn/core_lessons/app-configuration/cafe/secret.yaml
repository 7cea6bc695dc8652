# Write the Secret here.
