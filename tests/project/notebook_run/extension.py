"""What `plugin.py` calls in a notebook's kernel. None of it changes what later cells display."""

from copy import deepcopy

from IPython import get_ipython
from IPython.core.formatters import IPythonDisplayFormatter
from IPython.utils.capture import capture_output

from kubelab.learn.decks import recorder
from kubelab.learn.decks.records import MIME_TYPE
from kubelab.learn.exercises import causes, lab, lookup
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.lessons.solutions import CHECK_CALL, Solution
from tests.learn.hint_commands import run_hints


def record_slides():
    """Add what the deck's recorder would display to each output's metadata, which nbval ignores."""
    formatter = get_ipython().display_formatter
    recorder.load_ipython_extension(get_ipython())
    # The stored outputs have Matplotlib's default format.
    del get_ipython().config.InlineBackend["figure_formats"]
    record, format_output = formatter.ipython_display_formatter, formatter.format
    formatter.ipython_display_formatter = IPythonDisplayFormatter(parent=formatter)

    def format_and_record(value, **options):
        data, metadata = format_output(value, **options)
        with capture_output(stdout=False, stderr=False) as captured:
            is_recorded = record(value)
        if is_recorded:
            metadata[MIME_TYPE] = [output.data[MIME_TYPE] for output in captured.outputs]
        return data, metadata

    formatter.format = format_and_record


def check_answer(number):
    """Check that the right option came true. Without a prediction, the output does not say so."""
    right = next(one for one in lookup.find_by_id(number).options if not one.feedback)
    assert causes.SEEN[number].key == right.key, causes.SEEN[number].tells


def submit_solution(number, exercise, unsolved_output, solution):
    """Follow an exercise's hints, and check that it passes only with its folded solution."""
    shell, entries = get_ipython(), get_progress_store().entries
    names, earlier_entries = dict(shell.user_ns), deepcopy(entries)
    incident = lab.parse_number(number)
    item = lab.INCIDENTS[incident] if incident else lookup.find_by_id(number)
    assert run_hints(item.hints, names.get("c") or names.get("e"), names) == []
    code = Solution.from_markdown(solution).code
    shell.run_cell(code, silent=True).raise_error()
    verdict = shell.ev(CHECK_CALL.search(exercise)[0])
    points = lab.REPAIRED + lab.UNHURT if incident else item.points
    assert verdict and verdict.points == points, verdict.plain()
    tick = f"{verdict.id} ✓"
    assert tick in verdict.plain() and tick not in unsolved_output, unsolved_output
    shell.user_ns.update(names)
    entries.clear()
    entries.update(earlier_entries)
