// Saving without Python. test_browser_storage.py opens the files that these tests write.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { browser, released, resetBrowser } from "./fake_browser.mjs";
import { collectStoredWork, WorkModel } from "./stored_work.mjs";
import { readMember, readZip } from "./zip.mjs";

const ANSWERS = { "etcd/race": { key: "b", right: true, first: { key: "a", right: false } } };
const RELEASED_FILE = Buffer.from(released.copy.file, "base64");

async function collect(stored, entries, fields = {}) {
  resetBrowser();
  if (stored) browser.copies.set("site", { file: new Blob([stored]), ...fields });
  const { file, warnings } = await collectStoredWork("site", entries);
  return { data: file && Buffer.from(await file.arrayBuffer()), warnings };
}

test("the stored file is handed out as it is, with the grader's warnings", async () => {
  const warnings = ["Too large."];
  assert.deepEqual(await collect(RELEASED_FILE, {}, { warnings }), {
    data: RELEASED_FILE,
    warnings,
  });
  writeFileSync("stored.zip", RELEASED_FILE);
});

test("answers join the stored file, or make one of their own", async () => {
  const joined = await collect(RELEASED_FILE, ANSWERS);
  const alone = await collect(null, ANSWERS);
  assert.deepEqual([joined.warnings, alone.warnings], [[], []]);
  writeFileSync("joined.zip", joined.data);
  writeFileSync("alone.zip", alone.data);
});

test("after any series of saves, the file has the latest answer and the first", async () => {
  const answer = (key) => ({ key, right: key === "b" });
  for (const keys of ["aab", "aba", "bac", "acb"]) {
    let { data } = await collect(null, ANSWERS);
    for (const key of keys) {
      // The file's first answer wins, because it may come from another browser.
      ({ data } = await collect(data, { "tour/spread": { ...answer(key), first: answer(key) } }));
      const members = readZip(Uint8Array.from(data).buffer);
      const { entries } = JSON.parse(await readMember(members.get("kubelab-progress.json")));
      const expected = { ...answer(key), first: answer(keys[0]) };
      assert.deepEqual(entries, { ...ANSWERS, "tour/spread": expected });
    }
  }
});

test("a damaged file is reported, and the answers are still saved", async () => {
  const { data, warnings } = await collect(RELEASED_FILE.subarray(0, 99), ANSWERS);
  assert.match(warnings[0], /cannot be read/);
  assert.deepEqual(data, (await collect(null, ANSWERS)).data);
});

test("there is no file without work", async () => {
  assert.deepEqual(await collect(null, { "tour/spread": {} }), { data: undefined, warnings: [] });
});

test("a tab without Python names the page's unsolved tasks, and follows another tab", async () => {
  const entries = { "ops/a": { passed: false }, "ops/b": { passed: true } };
  const tasks = ["a", "b", "c"].map((name) => [`ops/${name}`, `Task ${name}`]);
  const model = new WorkModel({ LAUNCH: "site", readEntries: () => entries }, tasks);
  const listUnsolved = ({ html }) => html.match(/(?<=not solved yet: )Task ./g);
  assert.deepEqual(listUnsolved(model.get("whole")), ["Task a", "Task c"]);
  entries["ops/a"].passed = true;
  let reply;
  model.on("msg:custom", (content) => (reply = content));
  await model.send({ do: "refresh" });
  assert.deepEqual(listUnsolved(reply.state), ["Task c"]);
});
