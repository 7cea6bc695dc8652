"""Background jobs (`COMMAND &`) and the stages of pipelines.

A job is a separate script with a copy of the shell's variables and the same files and streams. Its
key holds its PID (`$!`). It runs until it finishes or its container exits, even if the shell
that started it has exited. Not simulated: stopping a job with Ctrl-Z.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.programs.shell.language import endless, process_tree
from kubelab.node.programs.shell.language.control import BROKEN_PIPE
from kubelab.node.programs.shell.language.instructions import Code
from kubelab.node.programs.shell.language.streams import OutputRoute

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script
    from kubelab.node.runtime.process import Process

# The exit status for an unknown PID.
UNKNOWN = 127
# The maximum nesting depth of jobs that start other jobs.
MAX_JOB_DEPTH = 50
# The most jobs in a container, which is Linux's default number of PIDs, and the most busy ones.
MAX_JOBS, MAX_BUSY_JOBS = 32_768, 64
# The jobs of jobs get less room, because their number can grow exponentially.
MAX_NESTED_JOBS = 1_024
# Only recursion nests calls this deeply.
RECURSIVE_CALL_DEPTH = 16


def key_of(number: str) -> str:
    """Return the key of the job with this number."""
    return f"job-{number}"


def can_fork(script: Script) -> bool:
    """Check whether another nested job may start. If not, exit the shell with an error."""
    process, first = script.process, script
    while first.job_depth > 1 and first.parent is not None:
        first = first.parent
    limit = MAX_NESTED_JOBS if script.job_depth > 1 else MAX_JOBS
    has_room = len(process.jobs) < limit and len(process.busy) < MAX_BUSY_JOBS
    # The shell that has started a fork bomb is part of it only while it recurses too.
    is_bomb = first.has_fork_bomb and (script.job_depth or script.depth >= RECURSIVE_CALL_DEPTH)
    if has_room and script.job_depth < MAX_JOB_DEPTH and not is_bomb:
        return True
    if first.parent is not None:
        # Each exit makes room, so a fork bomb would go on forever unless all of its jobs fail.
        first.has_fork_bomb = first.parent.has_fork_bomb = True
    script.error("sh: can't fork: Resource temporarily unavailable")
    script.finish(2)
    return False


def start_job(script: Script, code: Code, source: str = "") -> None:
    """Start a job without waiting for it."""
    if not can_fork(script):
        return
    shell, job = script.current, _create_job(script, code)
    number = next(reversed(shell.jobs.values())).job_number + 1 if shell.jobs else 1
    job.source, job.job_number, job.owner = source, number, shell
    shell.jobs[job.key] = job
    if script.is_captured:
        script.writers[job.key] = None
    if not script.typed:
        job.traps |= {"INT": (), "QUIT": ()}
    script.variables["!"] = job.key.rpartition("-")[2]
    if script.typed and script.shell == "bash" and script.terminal:
        script.write_error(f"[{number}] {script.variables['!']}\n")
    job.run()
    propagate_progress(script.process, job.key)


def start_child(script: Script, code: Code) -> str:
    """Start a job on behalf of a command that will wait for it, and return the job's key."""
    job = _create_job(script, code)
    script.helpers[job.key] = job
    job.stdin_owner, job.stdin_place = script, len(script.inputs) - 1
    job.run()
    propagate_progress(script.process, job.key)
    return job.key


def list_background_jobs(script: Script) -> list[Script]:
    """Return the running jobs that a shell has started with `&`. Its pipelines see them too."""
    while script.parent is not None and script.sink is not None:
        script = script.parent
    return [job for shell in script.nesting for job in shell.jobs.values()]


def resolve_job(script: Script, word: str) -> str:
    """Return the PID for a job specification such as `%1` or `%%`. A PID is returned as it is."""
    for job in reversed(list_background_jobs(script)) if word.startswith("%") else ():
        is_named = not word[1:].isdecimal() and job.source.startswith(word[1:])
        if is_named or word[1:] in ("%", "+", str(job.job_number)):
            return job.key.rpartition("-")[2]
    return word


def list_foreground(shell: Script) -> list[Script]:
    """Return a shell and the jobs that belong to its current command."""
    scripts, jobs = [shell], shell.process.jobs
    for script in scripts:
        scripts += [jobs[key] for key in script.helpers | script.awaited if key in jobs]
    return scripts


def abort_foreground(shell: Script, status: int) -> None:
    """End the current command of an interactive shell, together with its jobs."""
    others = list_foreground(shell)[1:]
    shell.abort(status)
    for job in others:
        stop_pipeline_stage(shell.process, job.key)


def start_pipeline_stage(script: Script, code: Code, further: bool, outlives_reader: bool) -> None:
    """Run a pipeline stage as a job that streams its output to the next stage.

    If `further` is true, the stage reads the output of the previous one.
    """
    if not can_fork(script):
        return
    job, place = _create_job(script, code), len(script.inputs) - 1
    script.helpers[job.key], job.outlives_reader = job, outlives_reader
    if further:
        before = script.process.jobs.get(script.feeds.pop(place, ""))
        job.inputs = [script.inputs[place]]
        if before is not None:
            before.sink, before.sink_place, job.feeds[0] = job, 0, before.key
        script.restore()
    else:
        job.stdin_owner, job.stdin_place = script, place
    script.stages[len(script.frames)].append(job.key)
    script.push_stdin("")
    job.sink, job.sink_place = script, len(script.inputs) - 1
    script.feeds[job.sink_place] = job.key
    job.frames = [job.frames[0]._replace(out=OutputRoute("pipe", job.key))]
    job.run()
    propagate_progress(script.process, job.key)


def stop_pipeline_stage(process: Process, key: str) -> None:
    """Stop a pipeline stage whose reader has exited, and the stages before it."""
    job = process.jobs.get(key)
    if job is not None:
        if job.parent is not None and _depends_on_source(job):
            job.parent.ended[key] = BROKEN_PIPE
        _remove_job(job)
        process.stop_timer(key)
        for other in list(job.feeds.values()):
            stop_pipeline_stage(process, other)
        job.finish(BROKEN_PIPE)


def close_pipe(process: Process, key: str) -> None:
    """Tell a stage that its reader has exited."""
    job = process.jobs.get(key)
    if job is not None and job.outlives_reader and not _depends_on_source(job):
        job.has_lost_reader = True
    else:
        stop_pipeline_stage(process, key)


def supply_input(script: Script) -> None:
    """Let an endless source write more, if a script is waiting for that."""
    if source := endless.supply(script):
        propagate_progress(script.process, source.key)


def _depends_on_source(job: Script) -> bool:
    return endless.is_source(job) or bool(job.reading and endless.list_feeders(job))


def list_writers(script: Script, route: OutputRoute) -> tuple[str, ...]:
    """Return the keys of the background jobs that keep a pipe or a command substitution open."""
    return tuple(
        key
        for key in script.writers
        if (job := script.process.jobs.get(key)) and route in job.frames[-1][:2]
    )


def _create_job(script: Script, code: Code) -> Script:
    process = script.process
    if process.has_process_tree:
        parent_pid, shell_pid = process_tree.register(script), process_tree.get_shell_pid(script)
    else:
        parent_pid, shell_pid = script.pid, 0
    pid = process.table.allocate_pid()
    job = type(script)(code, key_of(str(pid)))
    job.parent, job.process, job.job_depth = script, process, script.job_depth + 1
    job.parent_pid, job.shell_pid, job.origin = parent_pid, shell_pid, script.origin
    job.inherit(script)
    job.current.pid, job.current.argv = pid, script.current.argv
    job.current.replaced_by = process_tree.ANY_COMMAND
    process.jobs[job.key] = job
    return job


def _remove_job(job: Script) -> None:
    assert job.parent is not None
    del job.process.jobs[job.key]
    job.parent.helpers.pop(job.key, None)
    job.parent.writers.pop(job.key, None)
    if job.owner is not None:
        job.owner.jobs.pop(job.key, None)


def propagate_progress(process: Process, key: str) -> str:
    """Propagate a job's progress to the scripts that read from it or wait for it.

    Returns the key of the script at which the propagation stops.
    """
    while key in process.jobs and not process.exited:
        job = process.jobs[key]
        parent = job.parent
        assert parent is not None
        if job.done:
            _remove_job(job)
            parent.ended[key] = job.status
        if job.sink is not None:
            reader = job.sink
            reader.supplied()
            if reader is not parent:
                propagate_progress(process, reader.key)
        if job.done and key in parent.awaited:
            del parent.awaited[key]
            if parent.awaits_any:
                parent.awaited, parent.status_key = {}, key
            if not parent.awaited:
                parent.proceed(parent.ended.get(parent.status_key, 0))
        key = parent.key
    return key
