import assert from "node:assert/strict";
import { test } from "node:test";
import { createDraftKey, DraftStore, fingerprintText, isSameText } from "./drafts.mjs";
import { browser, released, resetBrowser } from "./fake_browser.mjs";

const record = (time, fields = {}) => ({
  key: createDraftKey(),
  launch: "launch",
  task: "task",
  path: "pod.yaml",
  text: `text ${time}`,
  time,
  ...fields,
});
const listTimes = (store) => store.list().map((one) => one.time);

test("the drafts of two tabs outlive them, and the newest comes first", () => {
  resetBrowser();
  const drafts = [record(1), record(2)];
  for (const draft of drafts) assert.equal(new DraftStore(true).put(draft), true);
  assert.deepEqual(new DraftStore(true).list(), [drafts[1], drafts[0]]);
  new DraftStore(true).delete(drafts[1].key);
  assert.deepEqual(new DraftStore(true).list(), [drafts[0]]);
});

for (const fault of ["isFull", "isBlocked"])
  test(`a draft that the storage refuses is reported, and outlives its editor (${fault})`, () => {
    resetBrowser();
    const draft = record(1);
    new DraftStore(true).put(draft);
    browser[fault] = true;
    const longer = { ...draft, text: "longer", time: 2 };
    assert.equal(new DraftStore(true).put(longer), false);
    assert.deepEqual(new DraftStore(true).list(), [longer]);
    browser[fault] = false;
    assert.equal(new DraftStore(true).put(longer), true);
    assert.deepEqual(new DraftStore(true).list(), [longer]);
    assert.equal(JSON.parse(browser.storage[draft.key]).text, "longer");
  });

test("a private draft never reaches the storage or another editor", () => {
  resetBrowser();
  const store = new DraftStore(false);
  assert.equal(store.put(record(1)), false);
  assert.deepEqual(listTimes(store), [1]);
  assert.deepEqual(Object.keys(browser.storage), []);
  assert.deepEqual([new DraftStore(false).list(), new DraftStore(true).list()], [[], []]);
});

test("damaged records and those of other programs hide no draft", () => {
  const damaged = ["{", "null", '{"text": 1, "time": 1}', '{"text": ""}'];
  resetBrowser(Object.fromEntries(damaged.map((text) => [createDraftKey(), text])));
  browser.storage.other = JSON.stringify(record(9));
  const store = new DraftStore(true);
  store.put(record(1));
  assert.deepEqual(listTimes(store), [1]);
});

test("each file keeps its three newest saved texts, and every draft", () => {
  resetBrowser();
  const store = new DraftStore(true);
  store.put(record(1));
  store.put(record(2, { isSaved: true, path: "other.yaml" }));
  store.put(record(3, { isSaved: true, task: "other" }));
  store.put(record(4, { isSaved: true, launch: "other" }));
  for (const time of [5, 6, 7, 8]) store.put(record(time, { isSaved: true }));
  store.pruneSaved();
  assert.deepEqual(listTimes(store), [8, 7, 6, 4, 3, 2, 1]);
});

test("large saved texts make room, but a large draft stays", () => {
  resetBrowser();
  const store = new DraftStore(true);
  const text = "x".repeat(600_000);
  store.put(record(1, { text }));
  store.put(record(2, { isSaved: true }));
  for (const time of [3, 4]) store.put(record(time, { isSaved: true, text, path: `${time}` }));
  store.pruneSaved();
  assert.deepEqual(listTimes(store), [4, 2, 1]);
});

test("line endings and a final newline make no other text", () => {
  assert.ok(isSameText("a\r\nb\r\n", "a\nb"));
  assert.ok(!isSameText("a\nb\n\n", "a\nb"));
  assert.equal(fingerprintText("a\r\nb\r\n"), fingerprintText("a\nb"));
  assert.notEqual(fingerprintText("a: 1"), fingerprintText("a: 2"));
});

test("the drafts of release d0e8e25 open, and still match their files", () => {
  resetBrowser(released.localStorage);
  const [draft, saved] = new DraftStore(true).list();
  assert.equal(draft.text, "kind: Pod\nspec:\n");
  assert.equal(draft.base, fingerprintText("kind: Pod # naïve ✓\n"));
  assert.deepEqual([saved.text, saved.isSaved, saved.isOnDisk], ["saved\n", true, true]);
});
