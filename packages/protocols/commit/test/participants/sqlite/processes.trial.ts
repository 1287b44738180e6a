// Processes with equal participant names share two SQLite files. LAST_RELEASE may name a checkout (see tools/e2e/upgrades/README.md).
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";

const root = resolve(import.meta.dirname, "../../../../../..");
const lastRelease = process.env.LAST_RELEASE && realpathSync(resolve(root, process.env.LAST_RELEASE));
const program = resolve(import.meta.dirname, "../../programs/sqlite-teller.ts");
const patienceMs = 60_000;

function openBank(t: ExecutionContext, journal: string, schema = "") {
  const folder = temporaryFolder(t);
  const files = ["west", "east"].map((name) => {
    const file = new DatabaseSync(join(folder, `${name}.db`), { timeout: patienceMs });
    t.teardown(() => file.close());
    file.exec(`PRAGMA journal_mode = ${journal};
      CREATE TABLE account (id INTEGER PRIMARY KEY, money INTEGER); INSERT INTO account VALUES (1, 0);
      CREATE TABLE ledger (id TEXT, side INTEGER, amount INTEGER, PRIMARY KEY (id, side)); ${schema}`);
    return file;
  });
  const all = (text: string) => files.flatMap((file) => file.prepare(text).all().flatMap(Object.values));
  const entries: Record<string, string[]> = { committed: [], aborted: [], "in-doubt": [] };
  const errors = new Map<string, number>();
  const warnings: string[] = [];

  function start(id: string, settings = {}) {
    const argument = JSON.stringify({ id, folder, checkout: root, ...settings });
    // The speed of this machine's disk is not under test.
    const flags = [...process.execArgv, "--disable-warning=CoterieSlowDiskWarning"];
    const child = spawn(process.execPath, [...flags, program, argument]);
    const closed = once(child, "close");
    const kill = () => (child.kill("SIGKILL") ? closed : undefined);
    t.teardown(kill);
    let commits = 0;
    createInterface(child.stderr).on("line", (line) => warnings.push(line));
    createInterface(child.stdout).on("line", (line) => {
      const [status, entry, ...words] = line.split(" ");
      entries[status!]!.push(entry!);
      const error = words.slice(0, 8).join(" ");
      if (status === "committed") commits++;
      else errors.set(error, (errors.get(error) ?? 0) + 1);
    });
    const commitsMore = (goal = commits + 5) => until(() => commits >= goal, patienceMs);
    const close = () => Promise.all([child.stdin.end(), closed]);
    return { closed, kill, commitsMore, close };
  }

  function check(): void {
    t.log(`${entries.committed!.length} commits`, errors);
    t.deepEqual(all("SELECT id FROM coterie_promises"), []);
    t.deepEqual(all("SELECT money FROM account"), all("SELECT sum(amount) FROM ledger"));
    const sides = Map.groupBy(all("SELECT id FROM ledger"), String);
    const halved = [...sides.values()].filter(({ length }) => length !== 2);
    const lost = entries.committed!.filter((entry) => !sides.has(entry));
    const revived = entries.aborted!.filter((entry) => sides.has(entry));
    t.deepEqual({ halved, lost, revived, warnings }, { halved: [], lost: [], revived: [], warnings: [] });
  }
  return { start, all, check };
}

// A commit drops and restores this trigger.
const trigger =
  "CREATE TRIGGER checked AFTER INSERT ON ledger WHEN NEW.amount = 0 BEGIN SELECT RAISE(ABORT, 'empty'); END";

for (const [journal, schema] of [["WAL"], ["WAL", trigger], ["DELETE"]])
  test.serial(
    `two writers that are killed at random lose no commit (${journal}${schema ? ", with a trigger" : ""})`,
    async (t) => {
      const { start, all, check } = openBank(t, journal!, schema);
      const ids = ["a", "b"];
      const writers = ids.map((id) => start(id));
      let prepared = 0;
      for (let round = 0; round < 12; round++) {
        await Promise.all(writers.map((writer) => writer.commitsMore()));
        await sleep(randomInt(100));
        const victims = [[0], [1], [0, 1]][randomInt(3)]!;
        await Promise.all(victims.map((i) => writers[i]!.kill()));
        prepared += Number(all("SELECT id FROM coterie_promises").length > 0);
        for (const i of victims) writers[i] = start(ids[i]!);
      }
      await Promise.all(writers.map((writer) => writer.commitsMore()));
      await Promise.all(writers.map((writer) => writer.close()));
      t.log(`${prepared} kills with a prepared transaction`);
      check();
    },
  );

needs(
  "LAST_RELEASE",
  lastRelease,
  test.serial,
)("the last release's prepared transactions are finished", async (t) => {
  for (const diesAt of ["committing", "prepared"]) {
    const { start, all, check } = openBank(t, "WAL");
    await start("a", { checkout: lastRelease, diesAt }).closed;
    const votes = all("SELECT id FROM coterie_promises");
    t.not(votes.length, 0);
    const next = start("a");
    await next.commitsMore(20);
    await next.close();
    check();
  }
});
