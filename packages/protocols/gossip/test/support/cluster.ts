import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { eventually } from "@coterie/test-support";

type States = Readonly<Record<string, string>>;

/** The state that a member reports to its parent process. */
interface Said {
  readonly address?: string;
  readonly failed?: string;
  readonly states?: States;
  readonly asked?: number;
}

export class Process {
  readonly id: string;
  readonly child: ChildProcess;
  address = "";
  states: States = {};
  /** Number of indirect probes it has started. */
  asked = 0;
  /** Members that it has reported as failed. */
  readonly failed: string[] = [];

  constructor(id: string, seed: string | undefined) {
    this.id = id;
    const file = fileURLToPath(new URL("../programs/member.ts", import.meta.url));
    const execArgv = ["--conditions=@coterie/source"];
    this.child = fork(file, seed === undefined ? [id] : [id, seed], { execArgv });
    this.child.on("message", ({ address, failed, states, asked }: Said) => {
      if (address !== undefined) this.address = address;
      if (failed !== undefined) this.failed.push(failed);
      if (states !== undefined) this.states = states;
      if (asked !== undefined) this.asked = asked;
    });
  }

  signal(name: NodeJS.Signals): void {
    this.child.kill(name);
  }

  tell(what: { readonly cut?: string; readonly mend?: true; readonly leave?: true }): void {
    this.child.send(what);
  }
}

export class ProcessCluster implements AsyncDisposable {
  readonly members: readonly Process[];

  private constructor(members: readonly Process[]) {
    this.members = members;
  }

  /** The first member is the seed of all others. Resolves when all see each other as alive. */
  static async start(count: number): Promise<ProcessCluster> {
    const first = new Process("m1", undefined);
    const all = [first];
    const cluster = new ProcessCluster(all);
    try {
      if (!(await eventually(() => first.address !== ""))) throw new Error("m1 did not start");
      for (let i = 2; i <= count; i++) all.push(new Process(`m${i}`, first.address));
      if (!(await eventually(() => cluster.agree(all)))) throw new Error("they did not find each other");
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  member(id: string): Process {
    return this.members.find((one) => one.id === id)!;
  }

  /** Whether all these members see each other as alive. */
  agree(some: readonly Process[]): boolean {
    return some.every(({ states }) => some.every(({ id }) => states[id] === "alive"));
  }

  /** All members except these. */
  without(...ids: readonly string[]): readonly Process[] {
    return this.members.filter(({ id }) => !ids.includes(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.members) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const ended = new Promise((resolve) => child.once("exit", resolve));
      child.kill("SIGKILL");
      await ended;
    }
  }
}
