"""Views without a kernel: stills, images, animations and pages that step by themselves."""
