"""The controllers that create service accounts and their token Secrets."""
