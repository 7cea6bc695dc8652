// The task panel above the terminal, for single tasks and for exams.
import { renderChecklist } from "./checklist.mjs";
import { pageButton, byId, element, formatDuration, withCode } from "./dom.mjs";

// Checks run this long after a command has finished, and also regularly while time passes.
const CHECK_DELAY_MS = 500;
const RECHECK_MS = 20_000;
const LOW_TIME_SECONDS = 300;
const RESTART =
  "Restart this task? Its cluster is reset, and the points that it has earned are lost.";

const joinFacts = (...facts) => facts.filter(Boolean).join(" · ");

// Task text is wrapped in its source, so join the lines of each paragraph. Lists keep their lines.
function renderText(text) {
  const blocks = text.trim().split(/\n{2,}|\n(?=\s*(?:[-*]|\d+\.) )/);
  return blocks.map((block) =>
    /^ {2,}[^-\s]/.test(block)
      ? element("pre", {}, block)
      : element("p", {}, ...withCode(block.replace(/\s*\n\s*/g, " "))),
  );
}

const linkToLesson = ({ name, path }) =>
  element("a", { href: `../${path}`, target: "_blank" }, name);

export class TaskPanel {
  // `show` displays an update from Python, and `actions` are the page's own, such as `next`.
  constructor({ cluster, show, isRunning, actions }) {
    Object.assign(this, { cluster, show, actions, task: null, round: 0, deadline: 0 });
    // The latest hint begins with this, and the regular checks keep it up to date.
    this.unmetGoal = element("span", {});
    byId("hint").onclick = () => this.ask("hint");
    byId("again").onclick = () => (!this.isInExam || confirm(RESTART)) && this.ask("again");
    // A double click must not answer the warning that its first click has caused.
    byId("solution").onclick = (event) => event.detail > 1 || this.ask("solution");
    byId("check").onclick = () => this.runChecks(true);
    byId("next").onclick = () => (this.task.exam ? this.ask("next") : actions.next());
    byId("leave").onclick = () => actions.leave();
    byId("finish").onclick = () => confirm("Finish the exam now?") && this.ask("finish");
    byId("cause").onsubmit = (event) => {
      event.preventDefault();
      this.ask("cause", event.target.elements.name.value.trim());
    };
    setInterval(() => isRunning() && this.scheduleChecks(), RECHECK_MS);
    setInterval(() => this.showTimeLeft(), 500);
    addEventListener("beforeunload", (event) => this.isInExam && event.preventDefault());
  }

  get isInExam() {
    return Boolean(this.task?.exam && !this.task.exam.results);
  }

  async ask(word, rest = "") {
    byId("task").ariaBusy = true;
    const update = await this.cluster.ask("practice", { word, rest });
    byId("task").ariaBusy = null;
    if (word === "again") this.reset();
    await this.show(update);
    // The other commands' output is already part of the panel.
    const isShown = word === "answer" && (this.task.exam || this.task.verdict.length);
    if (["answer", "cause"].includes(word) && !isShown && update.message) this.say(update.message);
  }

  say(message) {
    byId("verdict").replaceChildren(
      ...message.split("\n").map((line) => {
        const className = { "✓": "good", "✗": "bad" }[line[0]] ?? "";
        return line ? element("p", { className }, ...withCode(line)) : "";
      }),
    );
    byId("verdict").scrollIntoView({ block: "nearest" });
  }

  // Forget the results of the previous attempt.
  reset() {
    this.round++;
    this.shown = this.title = null;
  }

  update(task) {
    const json = JSON.stringify(task);
    if (json === this.shown) return;
    const previous = this.task;
    Object.assign(this, { task, shown: json });
    byId("task").hidden = !task;
    document.body.classList.toggle("practicing", Boolean(task));
    if (!task) return;
    if (task.title !== this.title) this.showTask(task);
    this.showControls(task);
    this.showHelp(task);
    this.showVerdict(task, previous);
    const isNew = (field) => task[field] && !previous?.[field];
    // A goal's hint replaces that of an earlier goal, so the list need not grow.
    const hasNewHint = previous && task.hints.length && task.hints.at(-1) !== previous.hints.at(-1);
    if (hasNewHint || isNew("solution") || isNew("warning"))
      byId("help").lastChild?.scrollIntoView({ block: "nearest" });
    if (task.solved) this.showPass();
    if (task.exam?.results) this.showResults(task.exam);
  }

  // A pass that was typed or restored has not gone through `runChecks`.
  showPass() {
    this.round++;
    this.goals = this.goals.map((goal) =>
      goal.state === "met" ? goal : { text: goal.text, state: "met" },
    );
    byId("goals").ariaBusy = null;
    this.showGoals();
    this.showCount();
    this.actions.solved();
  }

  showTask(task) {
    this.title = task.title;
    byId("task-title").textContent = task.title;
    byId("task-facts").textContent = joinFacts(task.kind, task.area, `${task.minutes} min`);
    const files = task.files.map((name) => `\`${name}\``).join(", ");
    byId("task-text").replaceChildren(
      ...renderText(task.text + (files && `\n\nFiles in your home directory: ${files}`)),
    );
    byId("checks").replaceChildren();
    this.goals = task.checks.map((text) => ({ text, state: "open" }));
    this.explain = false;
    this.showGoals();
    this.showCount();
    this.say("");
    byId("task-body").scrollTop = 0;
    this.scheduleChecks();
  }

  showControls({ kind, exam, solved, answer, options, verdict, has_more_hints, needs_cause }) {
    const isQuestion = kind === "Question";
    const isOver = Boolean(exam?.results);
    byId("task").dataset.solved = solved;
    for (const id of ["check", "hint", "solution"]) byId(id).hidden = isQuestion || exam || solved;
    byId("solved").hidden = !solved;
    byId("hint").disabled = !has_more_hints;
    byId("again").hidden = isOver;
    byId("next").hidden = Boolean(exam) && (isOver || exam.position + 1 === exam.opened.length);
    byId("next").classList.toggle("primary", solved || Boolean(exam) || verdict.length > 0);
    byId("finish").hidden = byId("timer").hidden = !this.isInExam;
    byId("leave").hidden = this.isInExam;
    byId("cause").hidden = !needs_cause || isOver;
    byId("options").replaceChildren(
      ...Object.entries(isOver ? {} : options).map(([letter, text]) => {
        const option = pageButton(
          element("b", {}, letter),
          () => this.ask("answer", letter),
          "option",
        );
        option.append(element("span", {}, ...withCode(text)));
        option.ariaPressed = letter === answer;
        option.disabled = Boolean(answer) && !exam;
        return option;
      }),
    );
    byId("pages").replaceChildren(
      ...(this.isInExam ? exam.opened : []).map((isOpened, index) => {
        const page = pageButton(
          String(index + 1),
          () => this.ask("back", String(index + 1)),
          "page",
        );
        page.ariaLabel = `Task ${index + 1}`;
        page.ariaCurrent = index === exam.position;
        page.disabled = !isOpened;
        return page;
      }),
    );
    this.showTimeLeft();
  }

  // The verdict of a diagnosis takes the place of its question, so that all of it is in sight.
  showVerdict({ verdict, lessons }, previous) {
    byId("task-text").hidden = byId("options").hidden = verdict.length > 0;
    if (verdict.length || previous?.verdict.length) this.say(verdict.join("\n"));
    for (const lesson of lessons)
      byId("verdict").append(element("p", {}, "Lesson: ", linkToLesson(lesson)));
  }

  showHelp({ hints, solution, warning }) {
    byId("solution").textContent = warning ? "Show it" : "Solution";
    const box = (title, ...content) => element("div", {}, element("b", {}, title), ...content);
    byId("help").replaceChildren(
      ...hints.map((hint, index) => box(`Hint ${index + 1} `, ...withCode(hint))),
      ...(warning ? [box("Solution ", ...withCode(warning))] : []),
      ...(solution ? [box("Solution", element("pre", { tabIndex: 0 }, solution.trim()))] : []),
    );
    byId("help").children[hints.length - 1]?.prepend(this.unmetGoal);
  }

  showTimeLeft() {
    if (!this.isInExam) return;
    const left = Math.max(Math.ceil((this.deadline - Date.now()) / 1000), 0);
    byId("timer").textContent = `${formatDuration(left)} left`;
    byId("timer").classList.toggle("bad", left < LOW_TIME_SECONDS);
    if (!left && !byId("task").ariaBusy) this.ask("finish");
  }

  showResults({ results }) {
    const sum = (count) => results.reduce((total, result) => total + count(result), 0);
    const total = sum(({ minutes }) => minutes);
    const earned = sum(({ minutes, share }) => minutes * share);
    const points = (value) => String(Math.round(value * 10) / 10);
    byId("task-title").textContent = `Your score: ${Math.round((100 * earned) / total)}%`;
    byId("task-facts").textContent = `${points(earned)} of ${total} points`;
    byId("task-text").replaceChildren();
    byId("checks").replaceChildren(
      ...results.map(({ title, area, minutes, share, reasons, lessons }) =>
        element(
          "li",
          { className: share === 1 ? "passed" : "failed" },
          element("i", { role: "img", ariaLabel: share === 1 ? "Solved" : "Not solved" }),
          element("span", {}, joinFacts(title, area, `${points(share * minutes)} of ${minutes}`)),
          ...reasons.map((reason) => element("small", {}, ...withCode(reason))),
          ...lessons.map((lesson) => element("small", {}, "Lesson: ", linkToLesson(lesson))),
        ),
      ),
    );
    this.say("");
    byId("task-body").scrollTop = 0;
    for (const { id, share } of results) if (share === 1) this.actions.solved(id);
  }

  scheduleChecks() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.runChecks(false), CHECK_DELAY_MS);
  }

  // Run the checks one by one. A newer round replaces one that is in progress.
  async runChecks(explain) {
    const { task } = this;
    if (!task?.checks.length || task.solved) return;
    clearTimeout(this.timer);
    const round = ++this.round;
    // A failure is explained only once the visitor has pressed Check.
    this.explain ||= explain;
    byId("goals").ariaBusy = true;
    const goals = [];
    for (const [index, text] of task.checks.entries()) {
      const { error, ...goal } = await this.cluster.ask("check", { index });
      if (round !== this.round) return;
      goals.push(error ? { text, state: "failed", reason: error } : goal);
    }
    this.goals = goals;
    this.showGoals();
    byId("goals").ariaBusy = null;
    if (explain)
      byId("goals").querySelector("[data-state=failed]")?.scrollIntoView({ block: "nearest" });
    // Python grades the task itself before it counts as solved.
    if (this.showCount() === task.checks.length && !task.needs_cause) await this.ask("check");
  }

  showGoals() {
    const unmet = this.goals.find((goal) => goal.state === "failed");
    const words = unmet ? withCode(`Not true yet: ${unmet.text}. `) : [];
    const line = element("span", {}, ...words);
    if (!line.isEqualNode(this.unmetGoal)) this.unmetGoal.replaceChildren(...line.childNodes);
    const isHidden = (goal) => goal.state === "failed" && !this.explain;
    const goals = this.goals.map((goal) => (isHidden(goal) ? { ...goal, state: "open" } : goal));
    const list = renderChecklist(goals, { onCommand: this.actions.propose });
    // The regular checks must not take the focus away from an unchanged list.
    if (!list.isEqualNode(byId("goals").firstChild)) byId("goals").replaceChildren(list);
  }

  showCount() {
    const total = this.task.checks.length;
    const passed = this.goals.filter((goal) => goal.state === "met").length;
    const text = total ? `${passed} of ${total} pass` : "";
    if (byId("count").textContent !== text) byId("count").textContent = text;
    byId("task").style.setProperty("--progress", total ? passed / total : 0);
    return passed;
  }
}
