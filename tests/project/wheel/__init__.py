"""Tests that use the installed wheel a second time, outside the checkout."""
