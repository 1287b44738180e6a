import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { type Figures, Servers } from "@coterie/bench";
import { freePort } from "@coterie/test-support";
import type { Order, Start } from "./member.ts";

/** The program of a member. That of the tasks is named by its path, because the tasks depend on this package. */
const programs = { queue: "./member.ts", tasks: "../../tasks/bench/member.ts" };

/** So many members of one group, each a process. */
export class Members implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #members: readonly ChildProcess[];

  private constructor(servers: Servers, members: readonly ChildProcess[]) {
    this.#servers = servers;
    this.#members = members;
  }

  static async start(count: number, program: keyof typeof programs = "queue"): Promise<Members> {
    const servers = await Servers.open();
    const peers: Record<string, string> = {};
    for (const id of ["a", "b", "c"].slice(0, count)) peers[id] = `tcp://127.0.0.1:${await freePort()}`;
    const members = Object.keys(peers).map((id) => {
      const start: Start = { id, directory: join(servers.directory, id), peers };
      return fork(new URL(programs[program], import.meta.url), [JSON.stringify(start)], {
        execArgv: ["--conditions=@coterie/source"],
      });
    });
    await Promise.all(members.map((member) => once(member, "message")));
    return new Members(servers, members);
  }

  /** Jobs that one member puts and does. */
  async load(inFlight: number, durationMs: number, role: "leader" | "follower" = "leader"): Promise<Figures> {
    for (const member of this.#members)
      if (this.#members.length === 1 || (await ask(member, { ask: "isLeader" })) === (role === "leader"))
        return ask(member, { inFlight, durationMs });
    throw new Error(`the group has no ${role}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#members) {
      member.kill();
      await once(member, "exit");
    }
    await this.#servers[Symbol.asyncDispose]();
  }
}

async function ask<Answer>(member: ChildProcess, order: Order): Promise<Answer> {
  member.send(order);
  return (await once(member, "message"))[0];
}
