"""Preemption: selecting lower-priority pods and evicting them to make room."""
