// Moves money between two SQLite files, and enters each transfer in the table `ledger` of both. It prints each outcome. With
// `diesAt`, it kills itself at that step of its first transfer. When its input ends, it finishes its transfers and closes.
import { randomInt, randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const { id, folder, checkout, diesAt } = JSON.parse(process.argv[2]!);

// A package can import itself by its name.
const { resolve } = createRequire(join(checkout, "packages/protocols/commit/package.json"));
const load = (name: string) => import(pathToFileURL(resolve(name)).href);
const { createHost }: typeof import("@coterie/host") = await load("@coterie/host");
const { createCoordinator, sqlite }: typeof import("../../src/index.ts") = await load("@coterie/commit");

const participants = ["west", "east"].map((name) =>
  sqlite({ name, database: new DatabaseSync(join(folder, `${name}.db`), { timeout: 5_000 }) }),
);
const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) });
const coordinator = await createCoordinator(host, { participants });
let isRunning = true;
process.stdin.resume().on("end", () => {
  isRunning = false;
});

async function call(): Promise<void> {
  while (isRunning) {
    const [entry, amount] = [randomUUID(), randomInt(1, 1_000)];
    // A transfer within one file commits in one phase.
    const files = !diesAt && randomInt(4) === 0 ? Array(2).fill(participants[randomInt(2)]) : participants;
    const outcome = await coordinator.transaction(async (tx) => {
      if (diesAt)
        coordinator.on(
          "step",
          (step) =>
            step.transaction === tx.id && step.state === diesAt && process.kill(process.pid, "SIGKILL"),
        );
      for (const [i, file] of files.entries()) {
        const change = i === 0 ? -amount : amount;
        await tx.on(file).query("UPDATE account SET money = money + ?", [change]);
        await tx.on(file).query("INSERT INTO ledger VALUES (?, ?, ?)", [entry, i, change]);
      }
    });
    console.log(outcome.status, entry, outcome.status === "aborted" ? String(outcome.error) : "");
    await sleep(outcome.status === "committed" ? 0 : 20);
  }
}

await Promise.all(Array.from({ length: diesAt ? 1 : 3 }, call));
await coordinator.close();
await host.close();
