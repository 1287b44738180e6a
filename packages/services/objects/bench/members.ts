import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Figures, Servers } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import type { Order, Start, Status, Work } from "./member.ts";

const ids = ["a", "b", "c"];

interface Process {
  readonly child: ChildProcess;
  readonly exit: Promise<unknown>;
}

/** Three processes on loopback, each with its own folder. */
export class Members implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #peers: Start["peers"];
  readonly #processes = new Map<string, Process>();

  private constructor(servers: Servers, peers: Start["peers"]) {
    this.#servers = servers;
    this.#peers = peers;
  }

  static async start(): Promise<Members> {
    const ports = await freePorts(ids.length);
    const peers = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
    const members = new Members(await Servers.open(), peers);
    await Promise.all(ids.map((id) => members.#start(id)));
    return members;
  }

  async #start(id: string): Promise<void> {
    const start: Start = { id, directory: join(this.#servers.directory, id), peers: this.#peers };
    const child = fork(new URL("./member.ts", import.meta.url), [JSON.stringify(start)], {
      execArgv: ["--conditions=@coterie/source", "--expose-gc"],
    });
    this.#processes.set(id, { child, exit: once(child, "exit") });
    await this.#answer(id);
  }

  async #answer<Answer>(id: string): Promise<Answer> {
    const { child, exit } = this.#processes.get(id)!;
    const failure = exit.then(() => Promise.reject(new Error(`process ${id} has exited`)));
    return (await Promise.race([once(child, "message"), failure]))[0];
  }

  #ask<Answer>(id: string, order: Order): Promise<Answer> {
    this.#processes.get(id)!.child.send(order);
    return this.#answer(id);
  }

  askAll<Answer>(order: Order): Promise<Answer[]> {
    return Promise.all(ids.map((id) => this.#ask<Answer>(id, order)));
  }

  /** The store's leader, and then its followers. */
  async #roles(): Promise<[string, string, string]> {
    for (; ; await sleep(50)) {
      const leader = ids[(await this.askAll<Status>({ do: "status" })).findIndex(({ isLeader }) => isLeader)];
      if (leader) return [leader, ...ids.filter((id) => id !== leader)] as [string, string, string];
    }
  }

  /** One caller, in a follower of the store. */
  async alone(work: Work, durationMs: number): Promise<Figures> {
    const [, follower] = await this.#roles();
    return this.#ask(follower, { do: "load", work, callers: 1, durationMs });
  }

  /** Calls a second, with the callers spread over all processes. */
  async rate(work: Work, callers: number, durationMs: number): Promise<number> {
    const loads = ids.map((id, i) =>
      this.#ask<Figures>(id, {
        do: "load",
        work,
        callers: Math.floor((callers + i) / ids.length),
        durationMs,
      }),
    );
    return (await Promise.all(loads)).reduce((sum, { perSecond }) => sum + perSecond, 0);
  }

  async #kill(id: string): Promise<void> {
    const { child, exit } = this.#processes.get(id)!;
    child.kill("SIGKILL");
    await exit;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(ids.map((id) => this.#kill(id)));
    await this.#servers[Symbol.asyncDispose]();
  }
}
