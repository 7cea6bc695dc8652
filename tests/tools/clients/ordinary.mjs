// Ordinary work with the JavaScript client: node ordinary.mjs PACKAGE KUBECONFIG
// Prints one JSON object of what it saw; any failure ends it with a stack and status 1.
import { createRequire } from "node:module";
import { PassThrough } from "node:stream";

const [home, file] = process.argv.slice(2);
const k8s = await import(createRequire(`${home}/`).resolve("@kubernetes/client-node"));
const config = new k8s.KubeConfig();
config.loadFromFile(file);
const core = config.makeApiClient(k8s.CoreV1Api);
const apps = config.makeApiClient(k8s.AppsV1Api);
const namespace = "default";
const seen = {};

/** A stream that keeps what is written to it. */
function sink() {
  const stream = new PassThrough();
  stream.text = "";
  stream.on("data", (piece) => (stream.text += piece));
  return stream;
}

/** What a call fails with. */
async function refused(call) {
  try {
    await call;
  } catch (error) {
    const status = typeof error.body === "string" ? JSON.parse(error.body) : error.body;
    return [error.code, status.reason, status.message];
  }
  return null;
}

async function until(holds) {
  for (let tries = 0; tries < 300; tries++) {
    if (await holds()) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`never came: ${holds}`);
}

// Write, read, patch in three ways, and be refused.
const labels = { app: "js" };
const containers = [{ name: "web", image: "nginx:1.27" }];
const template = { metadata: { labels }, spec: { containers } };
const spec = { replicas: 2, selector: { matchLabels: labels }, template };
const body = { metadata: { name: "js" }, spec };
const made = await apps.createNamespacedDeployment({ namespace, body });
seen.created = [made.metadata.creationTimestamp instanceof Date, made.spec.replicas];
await until(async () => {
  const status = (await apps.readNamespacedDeployment({ name: "js", namespace })).status;
  return status.readyReplicas === 2;
});
const ways = {
  [k8s.PatchStrategy.JsonPatch]: [{ op: "replace", path: "/spec/replicas", value: 1 }],
  [k8s.PatchStrategy.MergePatch]: { metadata: { labels: { a: "b" } } },
  [k8s.PatchStrategy.StrategicMergePatch]: {
    spec: {
      template: { spec: { containers: [{ name: "web", env: [{ name: "X", value: "1" }] }] } },
    },
  },
};
for (const [media, change] of Object.entries(ways)) {
  await apps.patchNamespacedDeployment(
    { name: "js", namespace, body: change },
    k8s.setHeaderOptions("Content-Type", media),
  );
}
const patched = await apps.readNamespacedDeployment({ name: "js", namespace });
const [container] = patched.spec.template.spec.containers;
seen.patched = [patched.spec.replicas, patched.metadata.labels, container.image, container.env];
seen.missing = await refused(core.readNamespacedPod({ name: "none", namespace }));
seen.twice = await refused(apps.createNamespacedDeployment({ namespace, body }));

// An informer, while objects come and go.
const told = [];
let stopping = false;
const list = () => core.listNamespacedConfigMap({ namespace, labelSelector: "told=yes" });
const path = `/api/v1/namespaces/${namespace}/configmaps`;
const informer = k8s.makeInformer(config, path, list, "told=yes");
for (const event of ["add", "update", "delete"]) {
  informer.on(event, (obj) => told.push([event, obj.metadata.name, obj.data?.a ?? null]));
}
informer.on("error", (error) => stopping || told.push(["error", String(error)]));
await informer.start();
const map = { metadata: { name: "told", labels: { told: "yes" } }, data: { a: "1" } };
await core.createNamespacedConfigMap({ namespace, body: map });
await until(() => told.length === 1);
map.data.a = "2";
await core.replaceNamespacedConfigMap({ name: "told", namespace, body: map });
await until(() => told.length === 2);
seen.cached = informer.list().map((obj) => obj.metadata.name);
await core.deleteNamespacedConfigMap({ name: "told", namespace });
await until(() => told.length === 3);
stopping = true;
await informer.stop();
seen.told = told;

// A plain watch that the server ends.
const events = [];
await new Promise((resolve, reject) => {
  const query = { timeoutSeconds: 1, labelSelector: "a=b" };
  const note = (type, obj) => events.push([type, obj.kind]);
  const done = (error) => (error ? reject(error) : resolve());
  new k8s.Watch(config).watch("/apis/apps/v1/deployments", query, note, done).catch(reject);
});
seen.watched = events;

// Any kind of object, by what it says of itself.
const objects = k8s.KubernetesObjectApi.makeApiClient(config);
const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "any", namespace } };
await objects.create({ ...secret, stringData: { p: "q" } });
seen.any = (await objects.read(secret)).data;
const applied = { ...secret, data: { r: "cw==" } };
const apply = k8s.PatchStrategy.ServerSideApply;
seen.applied = (await objects.patch(applied, undefined, undefined, "js", true, apply)).data;
seen.deleted = (await objects.delete(secret)).status;

// In a pod: commands, copies, logs, ports.
const pod = (await core.listNamespacedPod({ namespace, labelSelector: "app=js" })).items.find(
  (item) => item.status.phase === "Running" && !item.metadata.deletionTimestamp,
).metadata.name;
const [out, err] = [sink(), sink()];
const command = ["sh", "-c", "echo out; echo err >&2; exit 3"];
const status = await new Promise((resolve, reject) => {
  const run = new k8s.Exec(config);
  run.exec(namespace, pod, "web", command, out, err, null, false, resolve).catch(reject);
});
seen.ran = [out.text, err.text, status.status, status.reason, status.details.causes[0].message];
const log = sink();
await new k8s.Log(config).log(namespace, pod, "web", log, { tailLines: 1 });
await until(() => log.text.endsWith("\n"));
seen.logged = log.text.split("\n").length - 1;

console.log(JSON.stringify(seen));
process.exit(0);
