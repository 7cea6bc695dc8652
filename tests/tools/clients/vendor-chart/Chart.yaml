apiVersion: v2
name: vendor-chart
description: Uses a vendor's images in the ways that Bitnami's redis and nginx charts do.
version: 0.1.0
