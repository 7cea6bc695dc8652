"""The shell's language, which imports no command.

`lexer.py` and `parser.py` compile a script to instructions, and `script.py` runs them.
"""
