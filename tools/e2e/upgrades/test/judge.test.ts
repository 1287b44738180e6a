import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import type { Change } from "../src/behavior/behavior.ts";
import { judge } from "../src/behavior/judge.ts";
import { hasSentence, readManual } from "../src/behavior/manual.ts";

const manual = [
  "- **Order.** A [job](jobs.md) keeps its `key`. If it fails, it runs again.\n| `a`   | It waits (1 s).   |",
];
const contradicts = "A job keeps its key.";
const harm = "A job was lost.";

/** Only the client's results vary. */
function kindOf(before: string, now: string, change?: Change): string {
  const node = { role: "node", before: "right", now: "right" } as const;
  return judge({ promised: "right", change }, [node, { role: "client", before, now }], manual).kind;
}

test("an unchanged result passes only without a reason", (t) => {
  t.is(kindOf("right", "right"), "ok");
  t.is(kindOf("right", "right", { was: "wrong", harm }), "FAIL");
  t.is(kindOf("right", "right", { was: "wrong", contradicts }), "FAIL");
});

test("a difference passes only with a sentence of the old manual, or a harm", (t) => {
  t.is(kindOf("wrong", "right", { was: "wrong", contradicts }), "changed");
  t.is(kindOf("wrong", "right", { was: "wrong", harm }), "changed");
  t.is(kindOf("wrong", "right"), "FAIL");
  t.is(kindOf("wrong", "right", { was: "wrong", harm: " " }), "FAIL");
  t.is(kindOf("wrong", "right", { was: "wrong", contradicts: "A job keeps its turn." }), "FAIL");
});

test("a reason excuses neither another old result nor a broken promise", (t) => {
  t.is(kindOf("throws TypeError", "right", { was: "wrong", harm }), "FAIL");
  t.is(kindOf("wrong", "other", { was: "wrong", harm }), "FAIL");
  t.is(kindOf("wrong", "wrong"), "FAIL");
});

test("a quotation consists of whole sentences, with or without markup", (t) => {
  for (const text of ["A [job](jobs.md) keeps its `key`. If it fails, it runs again.", "It waits (1 s)."])
    t.true(hasSentence(manual, text), text);
  for (const text of ["", "Order.", "A job keeps", "it runs again."])
    t.false(hasSentence(manual, text), text);
});

test("the manual has no page on upgrades or releases, changelog or internals", async (t) => {
  const checkout = await temporaryFolder(t);
  const pages = ["README.md", "docs/guides/a.md", "packages/a/b/README.md", "packages/a/b/docs/c.md"];
  for (const path of [
    ...pages,
    "docs/operations/upgrades.md",
    "docs/releases/0.5.0.md",
    "packages/a/b/CHANGELOG.md",
    "packages/a/b/INTERNALS.md",
  ]) {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), path);
  }
  t.deepEqual(readManual(checkout).sort(), pages);
});
