// Tests of the pure functions of view.js; run with `node --test` on a copy named .mjs.
import assert from "node:assert/strict";
import { test } from "node:test";

const { applied, difference, command, layOutStops } = await import(process.env.VIEW_JS);

const piece = (key, x = 0, body = "") => ({ key, x, y: 0, body });
const whole = (...pieces) => ({
  number: 1,
  base: 0,
  height: 100,
  head: {},
  order: pieces.map((p) => p.key),
  changed: pieces,
});

test("a whole picture needs nothing before it", () => {
  const shown = applied(null, whole(piece("a"), piece("b")));
  assert.deepEqual(Object.keys(shown.pieces), ["a", "b"]);
});

test("an update keeps what it does not carry and drops what is no longer in order", () => {
  const shown = applied(null, whole(piece("a"), piece("b")));
  const update = {
    number: 2,
    base: 1,
    height: 90,
    head: {},
    order: ["b", "c"],
    changed: [piece("c", 5)],
  };
  const next = applied(shown, update);
  assert.deepEqual(Object.keys(next.pieces), ["b", "c"]);
  assert.equal(next.pieces.b, shown.pieces.b);
  assert.equal(next.height, 90);
});

test("an order changes by what is gone and what came", () => {
  const shown = applied(null, whole(piece("a"), piece("b"), piece("c")));
  const update = {
    number: 2,
    base: 1,
    height: 90,
    head: {},
    gone: ["b"],
    come: [
      ["x", ""],
      ["d", "c"],
    ],
    changed: [piece("x"), piece("d")],
  };
  assert.deepEqual(Object.keys(applied(shown, update).pieces), ["x", "a", "c", "d"]);
});

test("of a piece that has only moved the new place is enough", () => {
  const shown = applied(null, whole(piece("a", 1, "drawn"), piece("b")));
  const next = applied(shown, {
    number: 2,
    base: 1,
    height: 100,
    head: {},
    changed: [{ key: "a", x: 9, y: 4 }],
  });
  assert.deepEqual(next.pieces.a, { key: "a", x: 9, y: 4, body: "drawn" });
  assert.deepEqual(difference(shown, next), { drawn: [], moved: ["a"], gone: [] });
});

test("a missed update is noticed", () => {
  const shown = applied(null, whole(piece("a")));
  assert.equal(applied(shown, { number: 3, base: 2, order: [], changed: [] }), null);
  assert.equal(applied(null, { number: 3, base: 2, order: [], changed: [] }), null);
});

test("the difference names what is drawn, moved and gone", () => {
  const before = applied(null, whole(piece("a"), piece("b"), piece("c"), piece("d")));
  const after = applied(null, whole(piece("a"), piece("b", 7), piece("c", 0, "new"), piece("e")));
  const { drawn, moved, gone } = difference(before, after);
  assert.deepEqual(drawn, ["c", "e"]);
  assert.deepEqual(moved, ["b"]);
  assert.deepEqual(gone, ["d"]);
});

test("everything is drawn where nothing was", () => {
  assert.deepEqual(difference(null, applied(null, whole(piece("a")))).drawn, ["a"]);
});

test("keys stand for the commands of the stage, and Tab and Escape stay free", () => {
  assert.deepEqual(["ArrowRight", "n", "ArrowLeft", "b", "Home", "End"].map(command), [
    "step",
    "step",
    "back",
    "back",
    "first",
    "now",
  ]);
  assert.equal(command("Tab"), null);
  assert.equal(command("Escape"), null);
});

test("a crowded track drops its least important labels, and no labels overlap", () => {
  const given = Array.from({ length: 12 }, (_, rank) => ({
    below: 70,
    above: 0,
    rank,
    noteRank: 0,
  }));
  for (const width of [330, 600, 1000]) {
    const stops = layOutStops(given, width, false);
    const named = stops.filter((stop) => stop.below);
    assert.ok(named.length >= 2 && named.at(-1).rank === 11);
    assert.ok(named.every((stop, at) => !at || stop.x - named[at - 1].x >= 70));
    assert.ok(stops[0].x >= 0 && stops.at(-1).x + 35 <= width + 0.01);
  }
});
