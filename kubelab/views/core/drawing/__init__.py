"""The drawing kit: pictures of keyed SVG pieces, with their shapes, colors and text."""
