"""The parts of a prediction question: its widget, its experiment and its misconceptions."""
