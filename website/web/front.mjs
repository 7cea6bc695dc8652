// The front page shows a recording immediately, and switches to the live cluster once it is ready.
import { Clock, showClock } from "./clock.mjs";
import { Cluster, renderView } from "./cluster.mjs";
import { byId, element } from "./dom.mjs";
import { recorded } from "./view.mjs";

const switches = [...document.querySelectorAll("[data-node]")];
const CHART = { bars: 40, pitch: 8, height: 36, requestsPerSecond: 30 };
// While time is fast-forwarded, one bar sums up this much real time.
const BAR_SECONDS = 0.6;
const NO_LIVE_CLUSTER =
  "This browser cannot run the live cluster, but you can step through the recording.";

let view = null;
let speed = 1;
// Each bar has the time at which it ends, its length in seconds, its requests and its errors.
let bars = [];

function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

function addToChart(seconds) {
  // The cluster may have been rewound.
  bars = bars.filter((bar) => bar.end <= (seconds.at(-1)?.[0] ?? 0));
  for (const [end, requests, errors] of seconds) {
    let bar = bars.at(-1);
    if (bar && end <= bar.end) continue;
    if (!bar || bar.seconds >= speed * BAR_SECONDS)
      bars.push((bar = { seconds: 0, requests: 0, errors: 0 }));
    bar.end = end;
    bar.seconds += 1;
    bar.requests += requests;
    bar.errors += errors;
  }
  bars = bars.slice(-CHART.bars);
}

function drawChart() {
  const rectangles = bars.map(({ seconds, requests, errors }, index) => {
    const x = (CHART.bars - bars.length + index) * CHART.pitch;
    const height = CHART.height * Math.min(requests / seconds / CHART.requestsPerSecond, 1);
    const failed = requests ? (height * errors) / requests : 0;
    const box = `x="${x}" y="${CHART.height - height}" width="${CHART.pitch - 2}" rx="1.5"`;
    return `<rect ${box} height="${height}"/><rect class="failed" ${box} height="${failed}"/>`;
  });
  byId("chart").innerHTML = rectangles.join("");
}

function showStatus({ power, pods, seconds, phase }) {
  for (const button of switches) {
    button.ariaChecked = power[button.dataset.node];
    // On a phone, the map's nodes are below the first screen, so each switch lists its pods.
    button.nextSibling.replaceChildren(
      ...pods[button.dataset.node].map(([app, ready]) =>
        element("li", { className: ready ? "ready" : "" }, app),
      ),
    );
  }
  addToChart(seconds);
  drawChart();
  const total = (column) => seconds.slice(-2).reduce((sum, second) => sum + second[column], 0);
  const failing = Math.ceil((100 * total(2)) / (total(1) || 1));
  setText("rate", !total(1) ? "no responses" : failing ? `${failing}% failing` : "all succeed");
  byId("rate").className = failing || !total(1) ? "bad" : "good";
  speed = phase.speed;
  setText("headline", phase.headline);
  setText("detail", phase.detail);
  byId("phase").dataset.phase = phase.name;
  byId("ring").style.setProperty("--left", phase.total ? phase.left / phase.total : 1);
  const mark = ["healthy", "recovered"].includes(phase.name) ? "✓" : "…";
  byId("ring").firstChild.textContent = phase.total ? `${Math.ceil(phase.left)}s` : mark;
  showSpeed();
}

function showSpeed() {
  byId("clock").lastChild.textContent = clock.running || !isLive() ? `${speed}×` : "Paused";
}

function showView(model, onCommand) {
  const next = renderView(model, onCommand);
  view?.close();
  view = next;
  byId("view").replaceChildren(next.el);
}

async function showRecording() {
  const { records, statuses } = await (await fetch("recording.json")).json();
  if (isLive()) return;
  showView(recorded(records, true));
  const root = byId("view").querySelector(".kl");
  new MutationObserver(() => {
    const status = statuses[root.dataset.event];
    if (status && !isLive()) showStatus(status);
  }).observe(root, { attributeFilter: ["data-event"] });
}

const isLive = () => document.documentElement.dataset.kubelab === "live";
const cluster = new Cluster("front");
const ask = async (what, values) => showStatus(await cluster.ask(what, values));
const clock = new Clock(
  (seconds) => ask("tick", { seconds }),
  (running) => {
    showClock(byId("clock"), running);
    showSpeed();
  },
);

async function goLive() {
  await cluster.ready;
  const status = await cluster.ask("tick");
  const model = await cluster.open({ width: byId("view").clientWidth });
  showView(model, (command) => clock.onViewCommand(command));
  document.documentElement.dataset.kubelab = "live";
  showStatus(status);
  setText("state", "Live. The cluster runs entirely in your browser.");
  byId("clock").disabled = false;
  clock.start();
}

showStatus(JSON.parse(byId("status").textContent));
setText("state", "Showing a recording while the live cluster starts…");
showRecording().catch(console.warn);
const started = goLive().then(
  () => true,
  (error) => {
    console.warn(error);
    setText("state", NO_LIVE_CLUSTER);
    return false;
  },
);

byId("clock").onclick = () => clock.set(!clock.running);
for (const button of switches)
  button.onclick = async () => {
    const on = button.ariaChecked !== "true";
    // A switch that is pressed early takes effect as soon as the cluster has started.
    if (button.ariaBusy) return;
    button.ariaBusy = true;
    if (!isLive()) setText("detail", "The live cluster is still starting…");
    if (await started) {
      await ask("power", { node: button.dataset.node, on });
      clock.set(true);
    } else setText("detail", NO_LIVE_CLUSTER);
    button.ariaBusy = null;
  };
