import { ok } from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Databases } from "./databases.ts";
import { NodeProcess } from "./node-process.ts";
import { coordinatorPoints, type NodeName, nodeIds, participantPoints } from "./protocol.ts";

/** Number of concurrent transactions. Each counts its entries in its own row. */
const lanes = 2;
/** Short, because the participants keep the locks of a killed coordinator for this long. */
const timeoutMs = 1_500;
const settleMsMax = 60_000;

/** What one kill has shown. */
export interface Round {
  readonly victim: string;
  readonly point: string;
  /** Whether a database had a prepared transaction when the victim was running again. */
  readonly leftPrepared: boolean;
  /** Time from the victim's return until no transaction was in doubt and every row could be changed again. */
  readonly settleMs: number;
}

const below = (count: number): number => Math.floor(Math.random() * count);
const anyOf = <Item>(items: readonly Item[]): Item => items[below(items.length)]!;

/** Three nodes with one database each, and the outcomes that their callers have seen. */
export class World {
  readonly #databases: Databases;
  readonly #nodes: Readonly<Record<NodeName, NodeProcess>>;
  /** The outcome of each entry's transaction; undefined if its coordinator was killed. */
  readonly outcomes: unknown[] = [];

  private constructor(databases: Databases, nodes: Record<NodeName, NodeProcess>) {
    this.#databases = databases;
    this.#nodes = nodes;
  }

  static async create(stack: AsyncDisposableStack): Promise<World> {
    const folder = await mkdtemp(join(tmpdir(), "commit-soak-"));
    stack.defer(() => rm(folder, { recursive: true, force: true }));
    const file = join(folder, "data.db");
    const databases = await Databases.create(file, lanes, stack);
    const start = async (id: NodeName, database: object | string): Promise<NodeProcess> => {
      const node = new NodeProcess({
        id,
        directory: join(folder, id),
        listen: "tcp://127.0.0.1:*",
        database,
      });
      stack.defer(() => node.kill());
      await node.start();
      return node;
    };
    const world = new World(databases, {
      postgres: await start("postgres", databases.postgres.address),
      mariadb: await start("mariadb", databases.mariadb.address),
      sqlite: await start("sqlite", file),
    });
    for (const id of nodeIds) await world.#connect(id);
    await world.#settle();
    return world;
  }

  #connect(id: NodeName): Promise<unknown> {
    const peers = Object.fromEntries(nodeIds.map((peer) => [peer, this.#nodes[peer].address]));
    return this.#nodes[id].call({ type: "connect", peers });
  }

  async #write(coordinator: NodeName, lane: number): Promise<unknown> {
    const entry = this.outcomes.push(undefined) - 1;
    this.outcomes[entry] = await this.#nodes[coordinator].call({ type: "write", entry, lane, timeoutMs });
    return this.outcomes[entry];
  }

  #chooseVictim(coordinator: NodeName): { name: string; pid: number; restart: () => Promise<unknown> } {
    const { postgres, mariadb } = this.#databases;
    const choice = anyOf([...nodeIds, postgres, mariadb]);
    if (typeof choice !== "string")
      return {
        name: choice === postgres ? "PostgreSQL server" : "MariaDB server",
        pid: choice.pid,
        restart: () => choice.kill("SIGKILL").then(() => choice.start()),
      };
    const node = this.#nodes[choice];
    return {
      name: `${choice} node${choice === coordinator ? " as coordinator" : ""}`,
      pid: node.pid,
      restart: () =>
        node
          .kill()
          .then(() => node.start())
          .then(() => this.#connect(choice)),
    };
  }

  /** Kills one process at one step of a transaction, starts it again, and checks the databases. Throws on a violation. */
  async round(): Promise<Round> {
    const coordinator = anyOf(nodeIds);
    const victim = this.#chooseVictim(coordinator);
    const [point, times] = anyOf([
      ...coordinatorPoints,
      ...participantPoints.map((one) => [one, 0] as const),
    ]);
    const trapped = this.#nodes[times === 0 ? anyOf(nodeIds) : coordinator];
    let isKilled = false;
    const restarted = new Promise<void>((resolve) => {
      trapped.onKilling = resolve;
    }).then(() => {
      isKilled = true;
      return victim.restart();
    });
    // A delay moves the kill into a statement or a write.
    const trap = { point, nth: 1 + below(times), delayMs: anyOf([0, 0, 1, 3]), pid: victim.pid };
    await trapped.call({ type: "arm", trap });
    const where = `${victim.name} at ${point}`;
    const giveUpAt = performance.now() + settleMsMax;
    const writing = Array.from({ length: lanes }, async (_, lane) => {
      while (!isKilled && performance.now() < giveUpAt)
        if ((await this.#write(lane === 0 ? coordinator : anyOf(nodeIds), lane)) !== "committed")
          await sleep(20);
      ok(isKilled, `The point was not reached: ${where}.`);
    });
    await Promise.race([restarted, Promise.all(writing).then(() => restarted)]);
    const backAt = performance.now();
    try {
      const leftPrepared = (await this.#databases.prepared().catch(() => 0)) > 0;
      await Promise.all(writing);
      await this.#settle(backAt);
      const settleMs = performance.now() - backAt;
      await this.#check();
      return { victim: victim.name, point, leftPrepared, settleMs };
    } catch (error) {
      throw new Error(`After SIGKILL of the ${where}: ${(error as Error).message}`, { cause: error });
    }
  }

  async #settle(since: number = performance.now()): Promise<void> {
    const until = async (what: string, holds: () => Promise<boolean>): Promise<void> => {
      while (!(await holds())) {
        for (const id of nodeIds) ok(this.#nodes[id].isRunning, `The ${id} node has ended by itself.`);
        ok(performance.now() - since < settleMsMax, `After a minute, ${what}.`);
        await sleep(200);
      }
    };
    for (let lane = 0; lane < lanes; lane++)
      await until(
        "no transaction commits",
        async () => (await this.#write(anyOf(nodeIds), lane)) === "committed",
      );
    await until("a transaction is still in doubt", async () => {
      const settled = await Promise.all(nodeIds.map((id) => this.#nodes[id].call({ type: "isSettled" })));
      return settled.every(Boolean) && (await this.#databases.prepared()) === 0;
    });
  }

  async #check(): Promise<void> {
    const entries = await this.#databases.entries();
    for (const [entry, outcome] of this.outcomes.entries())
      if (outcome !== undefined && outcome !== "in-doubt")
        ok(
          outcome === (entries.has(entry) ? "committed" : "aborted"),
          `Entry ${entry} was reported as ${outcome}.`,
        );
  }
}
