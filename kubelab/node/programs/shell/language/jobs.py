"""Background jobs (`COMMAND &`) and the stages of pipelines.

A job is a separate script with a copy of the shell's variables and the same files and streams. Its
number serves as its PID (`$!`). It runs until it finishes or its container exits, even if the shell
that started it has exited. Not simulated: stopping a job with Ctrl-Z.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.programs.shell.language.instructions import Code, get_literal_words
from kubelab.node.programs.shell.language.streams import PIPE

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script
    from kubelab.node.runtime.process import Process

# The exit statuses for a command killed by SIGTERM and for an unknown PID.
TERMINATED, UNKNOWN = 143, 127
# The maximum nesting depth of jobs that start other jobs.
MAX_JOB_DEPTH = 50
# Among the awaited jobs, this means that the first one to finish ends the wait (`wait -n`).
ANY_JOB = "any"


def key_of(number: str) -> str:
    """Return the key of the job with this number."""
    return f"job-{number}"


def can_fork(script: Script) -> bool:
    """Check whether another nested job may start. If not, exit the shell with an error."""
    if script.level < MAX_JOB_DEPTH:
        return True
    script.error("sh: can't fork: Resource temporarily unavailable")
    script.finish(2)
    return False


def start_job(script: Script, code: Code, source: str = "") -> None:
    """Start a job without waiting for it."""
    if not can_fork(script):
        return
    number = max((job.job_number for job in list_background_jobs(script)), default=0) + 1
    job = _create_job(script, code)
    job.source, job.job_number = source, number
    script.variables["!"] = job.key.rpartition("-")[2]
    if script.typed and script.shell == "bash" and script.terminal:
        script.write_error(f"[{number}] {script.variables['!']}\n")
    job.run()
    propagate_progress(script.process, job.key)


def start_child(script: Script, code: Code) -> str:
    """Start a job on behalf of a command that will wait for it, and return the job's key."""
    job = _create_job(script, code)
    job.stdin_owner, job.stdin_place = script, len(script.inputs) - 1
    job.run()
    propagate_progress(script.process, job.key)
    return job.key


def list_background_jobs(script: Script) -> list[Script]:
    """Return the running jobs that a shell has started with `&`. Its pipelines see them too."""
    while script.parent is not None and script.sink is not None:
        script = script.parent
    return [job for job in script.process.jobs.values() if job.parent is script and job.job_number]


def list_foreground(shell: Script) -> list[Script]:
    """Return a shell and the jobs that belong to its current command."""
    scripts = [shell]
    for job in shell.process.jobs.values():
        if job.parent in scripts and (not job.job_number or job.key in job.parent.awaited):
            scripts.append(job)
    return scripts


def abort_foreground(shell: Script, status: int) -> None:
    """End the current command of an interactive shell, together with its jobs."""
    others = list_foreground(shell)[1:]
    shell.abort(status)
    for job in others:
        stop_pipeline_stage(shell.process, job.key)


def start_pipeline_stage(script: Script, code: Code, further: bool) -> None:
    """Run a pipeline stage as a job that streams its output to the next stage.

    If `further` is true, the stage reads the output of the previous one.
    """
    if not can_fork(script):
        return
    job, place = _create_job(script, code), len(script.inputs) - 1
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
    job.frames = [job.frames[0]._replace(out=PIPE)]
    job.run()
    propagate_progress(script.process, job.key)


def stop_pipeline_stage(process: Process, key: str) -> None:
    """Stop a pipeline stage whose reader has exited."""
    job = process.jobs.pop(key, None)
    if job is not None:
        process.stop_timer(key)
        for other in job.feeds.values():
            stop_pipeline_stage(process, other)


def _create_job(script: Script, code: Code) -> Script:
    process = script.process
    process.last_number += 1
    job = type(script)(code, key_of(str(process.last_number)))
    job.parent, job.process, job.level = script, process, script.level + 1
    job.inherit(script)
    job.argv = _get_command_line(code) or (script.shell,)
    process.jobs[job.key] = job
    return job


def _get_command_line(code: Code) -> tuple[str, ...]:
    """Return the unexpanded words of a job that consists of a single command."""
    if not 0 < len(code) <= 2 or code[0][0] != "run":
        return ()
    return tuple(get_literal_words(code[0][1]))


def propagate_progress(process: Process, key: str) -> str:
    """Propagate a job's progress to the scripts that read from it or wait for it.

    Returns the key of the script at which the propagation stops.
    """
    while key in process.jobs and not process.exited:
        job = process.jobs[key]
        parent = job.parent
        assert parent is not None
        if job.done:
            del process.jobs[key]
            parent.ended[key] = job.status
        if job.sink is not None:
            reader = job.sink
            reader.supplied()
            if reader is not parent:
                propagate_progress(process, reader.key)
        if job.done and ANY_JOB in parent.awaited and key in parent.awaited:
            parent.awaited = (key,)
        if job.done and parent.awaited and not any(each in process.jobs for each in parent.awaited):
            status, parent.awaited = parent.ended.get(parent.awaited[-1], 0), ()
            parent.resume(status)
        key = parent.key
    return key


def terminate_job(process: Process, number: str, status: int = TERMINATED) -> bool:
    """Terminate a job. Return False if no job has this number."""
    job = process.jobs.get(key_of(number))
    if job is None:
        return False
    process.stop_timer(job.key)
    job.finish(status)
    process.runtime.on_job_advanced(process, job.key)
    return True
