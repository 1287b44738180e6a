import { randomBytes } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LineProcess, type Turn } from "@coterie/bench";
import { freePorts, until } from "@coterie/test-support";

const ids = ["a", "b", "c"];

export interface Workload {
  readonly callers: number;
  readonly valueBytes: number;
  /** The writes cycle through this many keys, which determine the size of a snapshot. */
  readonly keys: number;
}

interface Status {
  readonly leads: boolean;
  /** The number of applied writes, and the sum of their sequence numbers. */
  readonly count: number;
  readonly sum: number;
}

/** Three members of either implementation, each in its own process. */
export class EmbeddedGroup implements AsyncDisposable {
  readonly #members: readonly LineProcess[];
  readonly #folder: string = mkdtempSync(join(tmpdir(), "coterie-bench-"));
  #written = 0;

  constructor(command: readonly string[]) {
    this.#members = ids.map(() => new LineProcess(command));
  }

  async start(): Promise<void> {
    const ports = await freePorts(ids.length);
    const addresses = Object.fromEntries(ids.map((id, i) => [id, `127.0.0.1:${ports[i]}`]));
    const order = { do: "start", addresses, secret: randomBytes(32).toString("hex") };
    await Promise.all(
      ids.map((id, i) => this.#members[i]!.ask({ ...order, id, directory: join(this.#folder, id) })),
    );
  }

  /** Resolves with the writes per second of callers in the leader's process. */
  async load(workload: Workload, durationMs: number): Promise<number> {
    const leader = await this.#check();
    const { calls, tookMs } = await leader.ask<Turn>({
      do: "load",
      ...workload,
      durationMs,
      first: this.#written,
    });
    this.#written += calls;
    await this.#check();
    return (calls * 1_000) / tookMs;
  }

  /** Waits until each member has applied each write, so that no work falls into another group's turn. Returns the leader. */
  async #check(): Promise<LineProcess> {
    const written = this.#written;
    let all: Status[] = [];
    await until(async () => {
      all = await Promise.all(this.#members.map((member) => member.ask<Status>({ do: "status" })));
      return all.every(({ count }) => count >= written) && all.filter(({ leads }) => leads).length === 1;
    });
    if (all.some(({ count, sum }) => count !== written || sum !== (written * (written - 1)) / 2))
      throw new Error(`wrong states after ${written} writes: ${JSON.stringify(all)}`);
    return this.#members[all.findIndex(({ leads }) => leads)]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member[Symbol.asyncDispose]()));
    await rm(this.#folder, { recursive: true, force: true });
  }
}
