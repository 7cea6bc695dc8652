"""The picture of an app: who calls whom, and where the causes of its problems lie."""
