"""Every command has a help page that explains all of its flags and has working examples."""

import shlex

from kubelab.tools.kubectl import help, options
from kubelab.tools.kubectl.commands import execute
from kubelab.tools.kubectl.flags import Flags


def test_every_flag_is_explained_on_its_page():
    for command in options.load_commands():
        code, page, _ = execute(None, f"{command} --help")
        assert code == 0
        for flag in help.get_command_flags(command):
            default, explanation = help.explain_flag(command, flag)
            assert explanation.replace(help.IGNORED, "").strip().endswith("."), (command, flag.name)
            assert f"--{flag.name}={default}:\n\t{explanation}\n" in page


def test_the_text_mentions_only_commands_and_flags_that_exist():
    assert set(help.load_help_sections()) == {*options.load_commands(), help.SHARED}
    for command in options.load_commands():
        section = help.load_help_sections()[command]
        names = {
            f.name
            for name in (command, *options.get_subcommands(command))
            for f in help.get_command_flags(name)
        }
        assert {*section.explanations, *section.defaults, *section.ignored} <= names, command


def test_every_command_has_examples_that_parse():
    for command in options.load_commands():
        examples = help.load_help_sections()[command].examples
        assert examples, command
        for _, line in examples:
            name, words = options.find_command(shlex.split(line)[1:])
            assert f"{name} ".startswith(f"{command} "), line
            Flags(name, words, options.load_commands()[name].flags)


def test_the_root_page_lists_every_command():
    listed = " ".join(help.COMMAND_GROUPS.values()).split()
    assert sorted([*listed, "options"]) == sorted(options.get_subcommands(""))


def test_defaults_and_ignored_flags_are_shown():
    page = execute(None, "help cp")[1]
    assert "--retries=0:" in page
    assert page.count(help.IGNORED) == 1
    assert "--tail=-1:" in execute(None, "logs -h")[1]


def test_an_unknown_help_topic_is_not_an_error():
    code, _, err = execute(None, "help nothing")
    assert (code, err.splitlines()[0]) == (0, "Unknown help topic [`nothing`]")
