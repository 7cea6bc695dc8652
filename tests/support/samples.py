"""Choose the cases that `.ci/run` leaves out, so that it finishes within an hour on two cores.

They are the tests with the marker `sweep`, and all but a fixed sample of the tests listed here.
`--tier=sweep` runs only these cases, and a run without `--tier` includes them.
"""

from __future__ import annotations

from collections import defaultdict
from zlib import crc32

# For each file: the start of a test's name, and how many of its cases are in the sample.
SAMPLES = {
    "addons/load/test_experiments.py": {"the_autoscalers_follow": 1},
    "control_plane/etcd/test_chaos.py": {"invariants_hold_for_a_thousand": 1},
    "explain/laws/test_laws.py": {"a_random_case": 5},
    "learn/core/test_lessons.py": {"cells_run_in_any_order": 1},
    "learn/core/test_solutions.py": {"a_solution_is_marked": 8, "an_untouched_task": 3},
    "learn/diy/test_apiserver.py": {"wrong_solution": 2},
    "learn/diy/test_dns.py": {"wrong_solution": 2},
    "learn/diy/test_endpoints_lab.py": {"a_wrong_solution": 2, "a_correct_solution": 1},
    "learn/diy/test_kubelet_lab.py": {"a_correct_solution": 1},
    "learn/diy/test_node_lab.py": {
        "a_wrong_solution": 2,
        "a_fixed_story": 4,
        "a_correct_solution": 1,
    },
    "learn/diy/test_proxy.py": {"wrong_solution": 2},
    "learn/diy/test_raft.py": {"wrong_solution": 2},
    "learn/diy/test_replicaset_lab.py": {"a_wrong_solution": 2, "a_stage_catches": 2},
    "learn/diy/test_rules.py": {"the_hint_states": 10},
    "learn/diy/test_saving.py": {"ordinary_code": 6},
    "learn/diy/test_scheduler_lab.py": {"a_wrong_solution": 2},
    "learn/diy/test_store.py": {"wrong_solution": 2},
    "learn/grading/test_every_task.py": {"only_the_solution": 1},
    "learn/grading/test_tick_means_mark.py": {"every_way_to_solve": 5, "work_in_views": 5},
    "learn/packs/test_packs.py": {"item_passes_only": 4},
    "learn/packs/test_terminal.py": {"interrupt_during_startup": 3},
    "learn/test_changed.py": {"verdicts_stay_correct": 20},
    "learn/test_exercises.py": {
        "every_solution_passes": 6,
        "every_cheat_fails": 20,
        "invalid_submission": 60,
        "incomplete_manifest": 10,
    },
    "learn/test_incidents.py": {"incident_starts_broken": 3, "a_repair_passes": 8},
    "learn/test_lesson_folders.py": {"a_copy_of_a_built_in": 12},
    "learn/test_moments.py": {"the_answer_is_read": 12},
    "learn/test_replay.py": {"lesson_can_be_repeated": 1},
    "learn/test_slides.py": {"lesson_has_its_sections": 1},
    "learn/whatif/test_questions.py": {
        "a_question_gives_its_answer": 4,
        "the_story_ends_in_the_verdict": 25,
    },
    "node/kubeadm/test_assembly.py": {"flannel_needs": 1},
    "node/kubeadm/test_certificates_end.py": {"expire_fault_can": 1},
    "node/kubeadm/test_control_plane_edits.py": {
        "what_kubeadm_does": 1,
        "an_edit_takes_effect": 5,
        "a_harmless_edit": 4,
        "a_failure_is_logged": 5,
    },
    "node/kubeadm/test_flags.py": {"invalid_flag_values": 2},
    "node/kubeadm/test_joining.py": {"invalid_command_gets": 3},
    "node/kubeadm/test_kubelet_service.py": {"kubelet_logs_startup": 3},
    "node/kubeadm/test_node_edits.py": {"edit_takes_effect": 6, "edits_are_recorded": 1},
    "node/kubeadm/test_repairs.py": {"invalid_flag_stops": 3},
    "node/programs/apps/test_real_flask.py": {"concurrent_requests": 6},
    "node/programs/test_against_gnu_tools.py": {"line_behaves": 50},
    "project/bench/test_bench.py": {"small_benchmark_run": 15},
    "project/test_notebooks.py": {"a_notebook_gives": 1},
    "project/test_trace_hash.py": {"trace_is_the_same_on_other": 2},
    "sim/test_long_running.py": {"a_view_outlives": 2},
    "stories/fuzz/test_recovery.py": {"random_scenario": 3},
    "stories/fuzz/test_storm.py": {"a_world_survives": 1},
    "stories/fuzz/test_world.py": {"a_world_comes_to_rest": 1},
    "stories/nodes/test_timelines.py": {"pods_follow": 3},
    "stories/realplane/test_realplane.py": {"responses_match_the_recordings": 8},
    "stories/test_causes.py": {"consequences_trace_back": 1},
    "stories/test_extension_mistakes.py": {"a_mistake_is_reported": 12},
    "stories/test_manifests.py": {"unmodified_manifest": 1},
    "stories/test_rollout_bounds.py": {"overlapping_rollouts": 2},
    "stories/test_settling.py": {"settle_waits_for_delayed": 4},
    "stories/timelines/test_timelines.py": {"controllers_follow": 2},
    "tools/clients/test_differential.py": {"read_commands": 1},
    "views/browser/test_faults.py": {"texts_are_seen_whole": 3, "a_step_lands": 3},
    "views/browser/test_saved_output.py": {"reopened_notebook": 1},
    "views/browser/test_workbench.py": {"add_an_app_scale": 1},
    "views/test_chapters.py": {"the_titles_retell": 6, "the_controls_work": 3},
    "views/test_cluster_views_truth.py": {"pictures_are_true": 3},
    "views/test_controls.py": {
        "undo_and_the_copied_cell": 1,
        "every_control_works": 3,
        "a_pod_fails_its_readiness": 1,
    },
    "views/test_fault_matrix.py": {"views_are_true": 3},
    "views/test_needs.py": {"what_would_help": 8},
    "views/test_reruns.py": {"the_number_of_clusters": 3},
}
# The core lessons and the project always run, in addition to the sample.
ALWAYS = (
    *(f"test_a_notebook_gives_its_stored_outputs[{name}" for name in (*range(10), "project")),
    "test_lesson_has_its_sections_figures_experiments_and_answers[8-dns]",
)


def find_left_out(items) -> set:
    left_out = {item for item in items if item.get_closest_marker("sweep")}
    cases = defaultdict(list)
    for item in items:
        file = item.nodeid.partition("::")[0].removeprefix("tests/")
        for start, count in SAMPLES.get(file, {}).items():
            if item.name.startswith(f"test_{start}") and not item.name.startswith(ALWAYS):
                cases[file, item.originalname, count].append(item)
    for (_, _, count), group in cases.items():
        group.sort(key=lambda item: crc32(item.name.encode()))
        left_out.update(group[count:])
    return left_out
