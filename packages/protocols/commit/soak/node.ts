// The process of one node. It carries out the requests of `world.ts`.
import { writeSync } from "node:fs";
import { createHost } from "@coterie/host";
import {
  createCoordinator,
  mysql,
  type Participant,
  postgres,
  postgresSession,
  sqlite,
} from "../src/index.ts";
import { type NodeSettings, nodeIds, type Request, type Trap } from "./protocol.ts";

const { id, directory, listen, database } = JSON.parse(process.argv[2]!) as NodeSettings;

/** Loads only this node's driver, because most of the processor time goes to starting processes. */
async function openDatabase(): Promise<Participant> {
  if (typeof database === "string") {
    const file = new (await import("node:sqlite")).DatabaseSync(database, { timeout: 1_000 });
    return sqlite({ name: "db", database: file });
  }
  if (id === "mariadb")
    return mysql({ name: "db", pool: (await import("mysql2/promise")).createPool(database) });
  const pool = new (await import("pg")).Pool(database);
  pool.on("error", () => {});
  return postgres({ name: "db", pool });
}

let trap: Trap | undefined;
let reached = 0;

const host = await createHost({ id, directory, listen });
host.reach = (point) => {
  if (point !== `commit:${trap?.point}` || ++reached < trap!.nth) return;
  const { pid, delayMs } = trap!;
  trap = undefined;
  const kill = (): void => {
    // Synchronous, because this process may be the victim.
    writeSync(1, "killing\n");
    process.kill(pid, "SIGKILL");
  };
  if (delayMs === 0) kill();
  else setTimeout(kill, delayMs);
};
const coordinator = await createCoordinator(host, { participants: [await openDatabase()] });

/** Inserts the entry into all databases, and counts it there. */
async function write(entry: number, lane: number, timeoutMs: number): Promise<string> {
  const outcome = await coordinator.transaction(
    async (tx) => {
      for (const node of nodeIds) {
        const session = tx.on({ node, name: "db", session: postgresSession });
        await session.query(`INSERT INTO entry VALUES (${entry})`);
        await session.query(`UPDATE total SET entries = entries + 1 WHERE lane = ${lane}`);
      }
    },
    { timeoutMs },
  );
  return outcome.status === "committed" && outcome.heuristic.length > 0 ? "damaged" : outcome.status;
}

function handle(request: Request): unknown {
  switch (request.type) {
    case "connect":
      for (const [peer, address] of Object.entries(request.peers))
        if (peer !== id) host.transport.connect(peer, address);
      return true;
    case "arm":
      trap = request.trap;
      reached = 0;
      return true;
    case "write":
      return write(request.entry, request.lane, request.timeoutMs);
    case "isSettled": {
      const { open, in_doubt } = coordinator.metrics();
      return open === 0 && in_doubt === 0;
    }
  }
}

process.on("message", async ({ serial, request }: { serial: number; request: Request }) =>
  process.send!({ serial, result: await handle(request) }),
);
process.on("disconnect", () => process.exit());
process.send!({ serial: 0, result: host.transport.address });
