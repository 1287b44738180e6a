// These tests judge the specification and the simulations, and not the product. Each starts a compiler or another process.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { needs } from "@coterie/test-support";
import { hunt as huntByReplay, search } from "@coterie/test-support/specification";
import { hasSpin, Verifier } from "@coterie/test-support/spin";
import test from "ava";
import { planted } from "../simulation/planted.ts";
import { specification } from "../spec/checks.ts";
import * as runs from "../spec/runs.ts";

const { file, searches, bugs } = specification;
const withSpin = needs("spin", hasSpin, test.serial);

withSpin("the specification keeps its promises in every state with one restored disk", (t) => {
  const { isAsExpected, text } = search(file, searches.find(({ name }) => name === "one restored")!);
  t.true(isAsExpected, text);
});

withSpin("the specification does not allow the steps of a planted bug", async (t) => {
  using verifier = new Verifier(file, { REPLAY: 1 });
  const bug = bugs.find(({ name }) => name === "does-not-wait-for-all")!;
  t.regex(
    (await huntByReplay(verifier, specification, runs, bug)) ?? "",
    /stepIsAllowed is false .* confirm/,
  );
});

function hunt(name: string): Promise<string> {
  const options = [...process.execArgv, join(import.meta.dirname, "hunt.ts"), name];
  return new Promise((resolve) =>
    execFile(process.execPath, options, (_, output, errors) => resolve(output + errors)),
  );
}

// The whole table takes minutes: `npm run simulate -- raft --planted`. This test runs some of those that are found early.
const soon = planted.filter(({ withinSeeds }) => withinSeeds <= 20);

test("simulations find the bugs that show early", async (t) => {
  t.true(soon.length >= 8);
  for (const { name } of soon.toSorted((a, b) => a.withinSeeds - b.withinSeeds).slice(0, 1)) {
    const found = await hunt(name);
    t.regex(found, /^seed \d+: /, name);
    t.notRegex(found, /ReferenceError|SyntaxError/, `${name} is no bug, but a program that does not run`);
  }
});
