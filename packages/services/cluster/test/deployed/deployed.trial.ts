// Replays the plans in which the suite `deployed` has once failed, and shows that it reaches its rare cases.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parsePlan, simulate } from "@coterie/simulation";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/deployed.suite.ts";
import { calmPlan } from "../support/deployed-plans.ts";

const folder = new URL("../plans/", import.meta.url);

for (const name of readdirSync(folder))
  test.serial(`deployed survives the plan ${name}`, async (t) => {
    const plan = parsePlan(readFileSync(new URL(name, folder), "utf8"), name);
    const report = await simulate({ ...suite, plan: plan as never });
    t.true(report.ok, report.story);
    // The storm lets any backup file fail, but duplicates alone must not break one off.
    if (name === "duplicates-during-backups.json") t.false(report.exceptions.has("refused-incident"));
    if (name === "restart-of-the-only-worker.json") t.true(report.exceptions.has("repeat-in-outage"));
  });

const simulator = fileURLToPath(new URL("../../../../../tools/simulate/src/main.ts", import.meta.url));

// If a change of timing leads a plan past its fault, aim its steps again.
for (const [name, bug, kind, symptom] of [
  ["steps-over-a-cut-link", "call-over-a-cut-link", "no end of work", /workflow \d+ did not end/],
  // n3 holds the list and reaches the leader n2, but its responses to n1 are lost.
  ["call-over-a-cut-link", "call-over-a-cut-link", "no progress", /append \d+ at n1: TimeoutError/],
  // n1 catches up while its tick is pending. The last step closes it after the healing, long before the extra timer is due.
  ["timer-after-closing", "timer-after-closing", "no shutdown", /n1 has closed, and still has timers/],
  ["snapshot-after-first-copy", "snapshot-before-backup", "backup", /has a gap that ends/],
  ["first-edit-on-a-full-disk", "origin-on-a-full-disk", "stop on a full disk", /cluster\/origin/],
  ["crash-of-a-backups-sender", "restart-during-backup", "unexpected error", /has not sent its copy/],
] as const)
  test.serial(`the plan ${name} finds the bug ${bug}`, (t) => {
    const replay = ["--replay", fileURLToPath(new URL(`${name}.json`, folder)), "--plant", bug];
    const output = ["--no-shrink", "--json", "--out", temporaryFolder(t)];
    const { stdout, stderr } = spawnSync(
      process.execPath,
      ["--conditions=@coterie/source", simulator, "deployed", ...replay, ...output],
      { encoding: "utf8" },
    );
    t.truthy(stdout, stderr);
    const { violation } = JSON.parse(stdout);
    t.is(violation?.kind, kind);
    t.regex(violation.story, symptom);
  });

for (const [nodes, shards, procedure, ending, ...counters] of [
  [3, 2, "crowd a disk", "after recovery", "serve beside a full disk", "recover"],
  [1, 1, "overwrite", "latest point", "stay within the disk", "give space back"],
  [1, 1, "work off a backlog", "beside staging", "empty full queues", "back up staging"],
  [1, 1, "finish many runs", "wrong clock after", "drop finished runs", "back up with a wrong clock"],
  [3, 2, "finish many runs", "latest point", "drop finished runs"],
  [1, 1, "move the folders", "second loss", "back up moved folders", "lose a node without a full copy"],
  [3, 2, "move the folders", "latest point", "adopt", "back up moved folders"],
  [3, 2, "lose a disk", "latest point", "wipe"],
  [1, 1, "lose an object", "latest point", "replace a lost object"],
  [1, 1, "deny deletes", "damaged copy", "back up without deletes", "damage the newest full copy"],
  [1, 1, "merge segments", "wrong clock before", "merge", "back up with a wrong clock"],
  [1, 2, "stay idle", "throttled", "upload nothing with shards", "throttle a restore"],
] as const)
  test.serial(`deployed survives "${procedure}" and the ending "${ending}"`, async (t) => {
    const report = await simulate({ ...suite, plan: calmPlan(nodes, { shards, procedure, ending }) });
    t.true(report.ok, report.story);
    for (const counter of counters) t.true(report.faults.has(counter), counter);
  });

test.serial("deployed keeps finished runs while a disk is full", async (t) => {
  const report = await simulate({ ...suite, plan: calmPlan(1, { procedure: "crowd a disk" }) });
  t.true(report.ok, report.story);
  t.deepEqual(
    [...report.exceptions.keys()].filter((name) => !/^(failure|repeat)-(by|in)-/.test(name)),
    [],
  );
  t.true(report.faults.has("refuse a finished id"));
});

test.serial(
  "deployed survives a rolling restart and a burst, with default attempts and short periods",
  async (t) => {
    const plan = calmPlan(3, {
      procedure: "restart in turn",
      attempts: "default",
      periods: "short",
      largeBurst: "when calm",
      links: "thin",
    });
    const report = await simulate({ ...suite, plan });
    t.true(report.ok, report.story);
    for (const counter of ["make a large burst", "refuse a finished id", "free an id after its time"])
      t.true(report.faults.has(counter), counter);
  },
);

const knownFaults = new URL("../known-faults/", import.meta.url);
const knownFault = (name: string) => parsePlan(readFileSync(new URL(name, knownFaults), "utf8"), name);

test.serial("a known issue: a leader behind very slow links is replaced late", async (t) => {
  const plan = knownFault("leader-behind-slow-links.json");
  let leaders: unknown[] = [];
  const script: typeof suite.script = (...args) => {
    const original = suite.script!(...args);
    return {
      ...original,
      run(stage) {
        stage.world.at(plan.durationMs + 30_000, () => {
          leaders = Object.values(stage.world.node("n3")!.node!.status().groups).map(({ leader }) => leader);
        });
        return original.run(stage);
      },
    };
  };
  const { violation } = await simulate({ ...suite, script, plan: plan as never, twice: false });
  t.true(leaders.includes("n1"), `${leaders}`);
  // The slow leader still commits, so calls time out only in a few worlds.
  t.true([undefined, "no progress"].includes(violation?.kind), violation?.message);
});

test.serial("a known issue: the backup stalls while its uploader has no vote in a service", async (t) => {
  const plan = knownFault("uploader-without-a-vote.json");
  const { violation } = await simulate({ ...suite, plan: plan as never, twice: false });
  t.is(violation?.kind, "no backup");
  t.regex(violation!.message, /cannot lead the group/);
});

test.serial("a known issue: full copies wait for a node that has started on a full disk", async (t) => {
  const plan = knownFault("start-on-a-full-disk.json");
  const { violation } = await simulate({ ...suite, plan: plan as never, twice: false });
  t.is(violation?.kind, "no backup");
  t.regex(violation!.message, /documents/);
});

test.serial("a known issue: the backup gets a gap if the only node with its entries fails", async (t) => {
  const plan = knownFault("gap-after-growing.json");
  const { violation } = await simulate({ ...suite, plan: plan as never, twice: false });
  t.is(violation?.kind, "backup");
  t.regex(violation!.message, /has a gap/);
  const drawn = { ...plan, settings: { ...plan.settings, meetsKnownFaults: false } };
  const report = await simulate({ ...suite, plan: drawn as never, twice: false });
  t.true(report.ok, report.story);
});

// In the first plan, a replaced uploader also wakes up while its successor uploads a full copy.
for (const name of ["uploader-without-a-vote", "start-on-a-full-disk"])
  test.serial(`deployed avoids the known issue ${name} by default`, async (t) => {
    const saved = knownFault(`${name}.json`);
    const plan = { ...saved, settings: { ...saved.settings, meetsKnownFaults: false } };
    const report = await simulate({ ...suite, plan: plan as never, twice: false });
    t.true(report.ok, report.story);
    t.true(report.faults.has("avoid a known fault"));
  });
