import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { runAll } from "../src/all.ts";
import { findSuites, soundSuites } from "../src/suites.ts";
import { Tally, tellTolerated } from "../src/tally.ts";

const folder = mkdtempSync(join(tmpdir(), "simulate-"));
test.after.always(() => rmSync(folder, { recursive: true }));

interface Ended {
  readonly code: number | null;
  readonly output: string;
  readonly errors: string;
}

function simulate(...args: string[]): Promise<Ended> {
  const main = join(import.meta.dirname, "../src/main.ts");
  const child = spawn(
    process.execPath,
    ["--conditions=@coterie/source", main, "--jobs", "1", ...args, "--out", folder],
    { stdio: ["ignore", "pipe", "pipe"] },
  );
  let output = "";
  let errors = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    errors += text;
  });
  return new Promise((resolve) => child.on("close", (code) => resolve({ code, output, errors })));
}

test("successful worlds exit with 0 and print a summary [slow]", async (t) => {
  const { code, output } = await simulate("number", "--seeds", "6", "--twice", "--jobs", "2");
  t.is(code, 0, output);
  t.regex(
    output,
    /^number: 6 worlds \([\d.]+\/s\), \d+ events \(\d+\/s\), [\d.]+ virtual hours in [\d.]+ s on 2 cores/m,
  );
  t.regex(output, /^answered: [1-9]\d* of \d+ (get|put), [1-9]\d* of \d+ (get|put); faults: \d+ /m);
  t.regex(output, /cores; 0 failed; 0 skipped the check of progress; worlds with exceptions: /);
  const json = await simulate("number", "--seeds", "2", "--json");
  const summary = JSON.parse(json.output);
  t.is(summary.worlds, 2);
  t.true(summary.answers.put.answered > 0);
});

test("a violation exits with 1, and is shrunk, printed, drawn and saved for a replay [slow]", async (t) => {
  const { code, output } = await simulate("naive", "--seeds", "20");
  t.is(code, 1, output);
  t.regex(output, /violation: seed \d+: history/);
  t.regex(output, /not linearizable/);
  const saved = readdirSync(folder).find((name) => /^naive-\d+\.json$/.test(name))!;
  const file = join(folder, saved);
  t.true(output.includes(`--replay ${file}`));
  t.true(JSON.parse(readFileSync(file, "utf8")).steps.length < 10);
  t.regex(readFileSync(file.replace(".json", ".html"), "utf8"), /<div id="player">/);
  writeFileSync(file, Buffer.from(`\uFEFF${readFileSync(file, "utf8").replaceAll("\n", "\r\n")}`, "utf16le"));
  const again = await simulate("naive", "--replay", file, "--no-shrink", "--json");
  t.is(again.code, 1);
  t.is(JSON.parse(again.output).violation.kind, "history");
});

test("with a time limit, each run begins at a fresh seed [slow]", async (t) => {
  const first = async () =>
    /^number, from seed (\d+)\nnumber: [1-9]/.exec(
      (await simulate("number", "--minutes", "0.001")).output,
    )[1];
  t.not(await first(), await first());
});

test("all suites share the time, and one that fails does not stop the others [slow]", async (t) => {
  const suites = findSuites();
  const some = new Map([
    ["naive", suites.get("naive")],
    ["missing", join(folder, "missing.ts")],
    ["number", suites.get("number")],
  ]);
  const seeds = { from: 1, count: Number.POSITIVE_INFINITY, untilMs: performance.now(), twice: false };
  const [naive, missing, number] = await runAll(some, seeds, 1, () => {});
  t.like(naive, { seed: 1, failure: "VIOLATION, seed 1: history" });
  t.regex(missing.failure, /^BROKEN, seed 1: /);
  t.deepEqual(
    [number.worlds, number.failure],
    [1, undefined],
    "a suite runs one world even if no time is left",
  );
  t.deepEqual(
    [...suites.keys()].filter((name) => !soundSuites().has(name)),
    ["naive"],
  );
});

test("--keep-going lists all failing seeds [slow]", async (t) => {
  const { code, output } = await simulate("naive", "--seeds", "2", "--keep-going");
  t.is(code, 1);
  t.regex(output, /^seed 2: history: .*; 2 failed; .*^failed seeds: 1, 2$/ms);
});

const world = {
  seed: 1,
  events: 0,
  virtualMs: 0,
  digest: "",
  answers: new Map(),
  faults: new Map(),
  overlap: { calls: 0, due: 0 },
  exceptions: new Map(),
  skippedProgress: false,
};

test("a search fails if the faults miss the calls in too many worlds", (t) => {
  const search = (worlds: number, missed: number, due = 20): string | undefined => {
    const tally = new Tally();
    for (let i = 0; i < worlds; i++) tally.add({ ...world, overlap: { due, calls: i < missed ? 0 : 10 } });
    return tally.unchecked;
  };
  t.regex(search(30, 15), /no call overlapped a fault in 15 of 30 worlds/);
  t.is(search(1_000, 200), undefined);
  t.is(search(2, 2), undefined, "two worlds may be bad luck");
  t.is(search(100, 100, 0), undefined, "a suite may have no faults");
});

test("the result line counts the worlds with each exception", (t) => {
  const tally = new Tally();
  const exceptions = new Map([["odd", { reason: "It is odd.", times: 5 }]]);
  for (const skippedProgress of [true, false]) tally.add({ ...world, exceptions, skippedProgress });
  t.is(tellTolerated(tally.tolerated), "1 skipped the check of progress; worlds with exceptions: 2 odd");
});

test("invalid arguments exit with 2 and a one-line error [slow]", async (t) => {
  const unknown = await simulate("nothing-of-this-name");
  t.is(unknown.code, 2);
  t.regex(unknown.errors, /there is no suite "nothing-of-this-name"; there are: .*naive/);
  const broken = join(folder, "broken.json");
  writeFileSync(broken, "{}");
  const replay = await simulate("naive", "--replay", broken);
  t.is(replay.code, 2);
  t.regex(replay.errors, /broken\.json cannot be replayed: its format/);
  const none = await simulate("naive", "--seeds", "0");
  t.is(none.code, 2);
  t.regex(none.errors, /would check nothing/);
  const both = await simulate("all", "--minutes", "1", "--seeds", "5");
  t.regex(both.errors, /'--minutes <n>' cannot be used with option '--seeds <n>'/);
  const bug = await simulate("naive", "--seeds", "1", "--plant", "no-such-bug");
  t.is(bug.code, 2);
  t.regex(bug.errors, /no planted bug "no-such-bug"/);
});
