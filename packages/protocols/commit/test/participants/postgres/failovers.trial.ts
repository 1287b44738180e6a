// Two PostgreSQL databases with synchronous standbys fail over in turn, while twenty callers move money between them.

import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, needs, temporaryFolder } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import { createAccounts } from "../../support/transfers.ts";

/** The clients' `address` is a link to the folder of one server's socket. */
async function openDatabase(stack: AsyncDisposableStack, address: string) {
  let server = stack.use(await PostgresServer.create());
  let pool = server.pool(1);
  await createAccounts(pool);
  await pool.query("CREATE TABLE ledger (id text)");
  let standby = stack.use(await server.synchronousStandby());
  symlinkSync(server.folder, address);
  const column = async (text: string): Promise<string[]> =>
    (await pool.query({ text, rowMode: "array" })).rows.flat();
  return {
    column,
    ledger: async () => new Set(await column("SELECT id FROM ledger")),
    losePrimary: () => server[Symbol.asyncDispose](),
    moveAddress() {
      [server, pool] = [standby, standby.pool(1)];
      symlinkSync(server.folder, `${address}.next`);
      renameSync(`${address}.next`, address);
    },
    promote: () => pool.query("SELECT pg_promote()"),
    async addStandby() {
      standby = stack.use(await server.synchronousStandby());
    },
  };
}

type Printed = Record<"committed" | "aborted" | "damage", string[]>;

function startTeller(args: readonly string[], printed: Printed) {
  const program = join(import.meta.dirname, "../../programs/busy-teller.ts");
  const child = spawn(process.execPath, ["--conditions=@coterie/source", "--no-warnings", program, ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  const lines = createInterface(child.stdout).on("line", (line) => {
    const [word, id] = line.split(" ") as [keyof Printed, string];
    printed[word]?.push(id);
    lines.emit(word);
  });
  return {
    prints: (word: string) =>
      once(lines, word, { signal: AbortSignal.timeout(120_000) }).catch(() => {
        throw new Error(`The teller has not printed "${word}".`);
      }),
    kill(signal: NodeJS.Signals = "SIGKILL") {
      child.kill(signal);
      return closed;
    },
  };
}

needs(
  "PostgreSQL",
  postgresPrograms,
  test.serial,
)("transfers stay whole through twenty failovers, during which the coordinator is killed", async (t) => {
  t.timeout(900_000);
  const folder = temporaryFolder(t);
  await using stack = new AsyncDisposableStack();
  const args = ["teller", "west", "east"].map((name) => join(folder, name));
  const [west, east] = [await openDatabase(stack, args[1]!), await openDatabase(stack, args[2]!)];
  const printed: Printed = { committed: [], aborted: [], damage: [] };
  let teller = startTeller(args, printed);
  stack.defer(async () => void (await teller.kill()));
  async function restart(): Promise<void> {
    await sleep(randomInt(100));
    await teller.kill();
    teller = startTeller(args, printed);
    await teller.prints("ready");
  }

  /** For each restart on a standby, the transfers that only the other database had committed. */
  const halves: number[] = [];
  for (let round = 0; round < 20; round++) {
    const [failing, other] = round % 2 === 0 ? [west, east] : [east, west];
    for (let count = randomInt(5, 40); count > 0; count--) await teller.prints("committed");
    if (round % 4 < 2) {
      await failing.losePrimary();
      failing.moveAddress();
      await restart();
      // The coordinator sends its stored decisions again.
      await sleep(randomInt(500, 1_000));
      halves.push((await other.ledger()).difference(await failing.ledger()).size);
      await failing.promote();
      await failing.addStandby();
    } else {
      const steps = [failing.losePrimary, failing.moveAddress, failing.promote, failing.addStandby];
      const killAt = randomInt(steps.length + 1);
      let restarted: Promise<void> | undefined;
      for (const [at, step] of steps.entries()) {
        if (at === killAt) restarted = restart();
        await step();
        await sleep(randomInt(200));
      }
      await (restarted ?? restart());
    }
  }

  await teller.prints("committed");
  void teller.kill("SIGTERM");
  await teller.prints("idle");
  const inBoth = async (text: string) => [...(await west.column(text)), ...(await east.column(text))];
  const prepared = () => inBoth("SELECT gid FROM pg_prepared_xacts");
  await eventually(async () => (await prepared()).length === 0, 60_000);
  const [inWest, inEast] = [await west.ledger(), await east.ledger()];
  t.log(`${printed.committed.length} acknowledged, ${printed.aborted.length} aborted`);
  t.log(`half committed at the restarts on a standby: ${halves.join(", ")}`);
  t.deepEqual(
    {
      sum: (await inBoth("SELECT money FROM transfer")).reduce((sum, money) => sum + Number(money), 0),
      inOnlyOne: inWest.symmetricDifference(inEast).size,
      lost: printed.committed.filter((id) => !inWest.has(id) || !inEast.has(id)).length,
      abortedButKept: printed.aborted.filter((id) => inWest.has(id)).length,
      prepared: await prepared(),
      damage: printed.damage,
    },
    { sum: 0, inOnlyOne: 0, lost: 0, abortedButKept: 0, prepared: [], damage: [] },
  );
  t.true(Math.max(...halves) > 0, "No restart on a standby has met a half-committed transfer.");
});
