"""Tests for a control plane set up by kubeadm, and for the shell on its machine."""
