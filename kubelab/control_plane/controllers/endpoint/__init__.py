"""The controllers that maintain the Endpoints and EndpointSlices of Services."""
