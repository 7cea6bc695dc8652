apiVersion: v2
name: storefront
description: A web server with a configurable front page
version: 1.0.0
