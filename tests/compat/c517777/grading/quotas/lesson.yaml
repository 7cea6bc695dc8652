kind: Lesson
format: 1
# The notebook refers to everything in this folder as ID/NAME.
id: quotas
title: Resource quotas
language: en

# The question is in quota.yaml, and the challenge is in three-pods.yaml.
exercises:
  count:
    text: a function that returns how many pods the Deployment gets
    takes: function
    parameters: [replicas, limit, used]
    # An exercise needs cases, a check or both.
    cases:
    - {given: [3, 2, 0], returns: 2}
    - {given: [1, 5, 0], returns: 1}
    - {given: [3, 2, 4], returns: 0}
    check: checks.check_count
    hints:
    - How much of the quota is left?
    - The result is at most replicas, and it is never negative.

# The words in the widgets and on the slides. Translate them, but keep each {placeholder}.
# A label that you delete is shown in English.
labels:
  predict: "Predict"
  confidence: "Confidence"
  guessing: "guessing"
  fairly_sure: "fairly sure"
  certain: "certain"
  submit: "Submit"
  change: "Change my answer"
  compare: "Compare with the trace"
  choose_first: "Choose one of the options first."
  how_to_answer: "Answer with {call} before running the next cell."
  submitted: "Your prediction: {option} (confidence {sure} of 3). Run the next cells, then check it."
  predict_first: "Make a prediction first."
  how_to_predict: "submit an answer to the question, or call {call} with your choice, and then run this cell again"
  not_yet: "This has not happened in your cluster yet."
  not_run: "Its experiment has not been run yet."
  next: "next"
  run_experiment: "run the cells below the question first"
  run_cell: "run the cell under “{heading}” that begins with `{line}`"
  current_cluster: "c and %kubectl now use the cluster “{name}”."
  current_copy: "c and %kubectl now use the cluster “{name}”, a fresh copy of “{start}”."
  correct: "That is correct."
  incorrect: "That is not correct."
  predicted: "You predicted: {option} (confidence {sure} of 3)."
  correct_answer: "Correct answer: {option}."
  no_option: "Result: No option fully describes this cluster."
  why_not: "Why not {option}: {text}"
  reason: "Reason: {text}"
  evidence: "Evidence: {text}"
  ask_cause: "Which event caused this?"
  not_attempted: "Not attempted yet."
  write_answer: "write your answer in the cell, then run it again"
  looked_at: "looked at"
  saw: "saw"
  wanted: "wanted"
  hint: "hint"
  ask_for_hint: "run {call} for help"
  numbered_hint: "Hint {number} of {count} for {id}: {text}"
  no_more_hints: "{id} has no more hints. Next: expand the solution below the exercise."
  solved: "Solved."
  challenge: "Challenge: {title}"
  check: "Check"
  again: "Start over"
  your_answer: "your answer"
  restored: "Your work from last time was restored."
  restored_partly: "Your commands from last time were restored, but no changes from Python."
  in_fork: "The workbench shows a what-if. Only the original cluster is checked."
  rewound: "The cluster was rewound to a moment before the challenge. Press Start over."
  too_long: "There are too many actions to save. Press Start over."
  answer: "Answer"
  keys: "Arrow keys: step · Shift: whole slides · N: notes · F: full screen"
