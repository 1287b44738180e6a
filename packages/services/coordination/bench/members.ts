import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Figures } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import type { Order, Start, Usage } from "./member.ts";

/** What it costs a leader to keep sessions alive, and how many it has lost. */
export interface Keeping {
  /** Of one core. */
  readonly processorShare: number;
  readonly bytesPerSecond: number;
  readonly lost: number;
}

/** Three members of one group, each a process. */
export class Members implements AsyncDisposable {
  readonly #processes: ChildProcess[] = [];
  readonly #starts: readonly Start[];
  readonly #directory: string;
  #next = 0;

  private constructor(starts: readonly Start[], directory: string) {
    this.#starts = starts;
    this.#directory = directory;
  }

  static async start(): Promise<Members> {
    const root = await mkdtemp(join(tmpdir(), "coterie-bench-coordination-"));
    const ports = await freePorts(3);
    const peers = Object.fromEntries(["a", "b", "c"].map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
    const starts = Object.keys(peers).map((id) => ({ id, directory: join(root, id), peers }));
    const members = new Members(starts, root);
    await Promise.all(starts.map((_, place) => members.#start(place)));
    return members;
  }

  async #start(place: number): Promise<void> {
    const member = fork(new URL("./member.ts", import.meta.url), [JSON.stringify(this.#starts[place])], {
      execArgv: ["--conditions=@coterie/source"],
    });
    this.#processes[place] = member;
    await once(member, "message");
  }

  async #findLeader(): Promise<number> {
    const usages = await Promise.all(this.#processes.map((member) => ask<Usage>(member, { kind: "usage" })));
    return usages.findIndex(({ isLeader }) => isLeader);
  }

  /** Kills the group's leader. Answers how long it takes until another member has a lock, and starts the dead one again. */
  async failOver(): Promise<number> {
    const place = await this.#findLeader();
    const leader = this.#processes[place]!;
    const other = this.#processes[(place + 1) % this.#processes.length]!;
    const gone = once(leader, "exit");
    leader.kill("SIGKILL");
    const killedAt = performance.now();
    await ask(other, { kind: "once" });
    const tookMs = performance.now() - killedAt;
    await gone;
    await this.#start(place);
    return tookMs;
  }

  /** The clients of one member, another one each time: leader or not, as it comes. */
  load(order: Order): Promise<Figures> {
    return ask(this.#processes[this.#next++ % this.#processes.length]!, order);
  }

  async loadIn(role: "leader" | "follower", order: Order): Promise<Figures> {
    const place = (await this.#findLeader()) + (role === "leader" ? 0 : 1);
    return ask(this.#processes[place % this.#processes.length]!, order);
  }

  async keepSessions(clients: number, durationMs: number): Promise<Keeping> {
    const place = await this.#findLeader();
    const leader = this.#processes[place]!;
    const other = this.#processes[(place + 1) % this.#processes.length]!;
    await ask(other, { kind: "sessions", clients, durationMs });
    const ended = once(other, "message");
    const before = await ask<Usage>(leader, { kind: "usage" });
    const begun = performance.now();
    await sleep(durationMs * 0.9);
    const after = await ask<Usage>(leader, { kind: "usage" });
    const passedMs = performance.now() - begun;
    return {
      processorShare: (after.processorMs - before.processorMs) / passedMs,
      bytesPerSecond: (after.bytesSent - before.bytesSent) / (passedMs / 1_000),
      lost: (await ended)[0],
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.#processes.map(async (process) => {
        process.kill();
        await once(process, "exit");
      }),
    );
    await rm(this.#directory, { recursive: true, force: true });
  }
}

async function ask<Answer>(member: ChildProcess, order: Order): Promise<Answer> {
  const answer = once(member, "message");
  member.send(order);
  return (await answer)[0];
}
