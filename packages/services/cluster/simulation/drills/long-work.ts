// The lock and the job that each process has across the fault.
import type { Host, NodeId } from "@coterie/host";
import { pick, type World } from "@coterie/simulation";
import { type Cost, type Fault, isPlanned } from "@coterie/test-support/drills/costs";
import { on, until } from "@coterie/test-support/drills/drill";
import type { Effect } from "../workload/application.ts";
import type { Process } from "./processes.ts";

export interface LongWorkParts {
  readonly world: World<Process>;
  readonly fault: Fault;
  readonly cost: Cost;
  readonly victim: Host;
  faultAt(): number;
  /** Runs an attempt of a job, and judges its signal and its repeats. */
  track(host: Host, effect: Effect, act: () => Promise<void>): Promise<void>;
  violate(kind: string, text: string): void;
}

const queue = "app-long";
const patient = { timeoutMs: 180_000 };

export class LongWork {
  /** When the victim's job ends, if the victim waits for it before it stops. */
  busyUntil: number | undefined;
  readonly #parts: LongWorkParts;
  /** The holders, the waiting process and the callers of the jobs. */
  readonly #calls: Promise<unknown>[] = [];
  /** Each function ends the work of a holder or of a job. */
  readonly #ends: (() => void)[] = [];
  readonly #holders: Set<NodeId> = new Set();
  readonly #workers: Set<NodeId> = new Set();
  /** When the victim's work under its lock has ended. */
  #releasedAt: number | undefined;

  constructor(parts: LongWorkParts) {
    this.#parts = parts;
  }

  /** Resolves once each process holds its lock and runs a job. */
  async start(): Promise<void> {
    const { world, victim } = this.#parts;
    const others = world.ids.filter((id) => id !== victim.id);
    const random = world.random.fork("long work");
    await Promise.all(world.ids.map((id) => on(world, id, (process) => this.#work(process))));
    for (const id of world.ids) {
      this.#call(id, "a held lock", (process) => this.#hold(process));
      this.#call(pick(random, others), "a long job", async ({ cluster }) =>
        (await cluster.tasks()).run(queue, null, patient),
      );
    }
    await until(world, "a lock and a job in each process", () =>
      world.ids.every((id) => this.#holders.has(id) && this.#workers.has(id)),
    );
    this.#call(pick(random, others), "the wait for the victim's lock", (process) => this.#takeOver(process));
  }

  /** Resolves once all locks are released, and all jobs have their results. */
  async finish(): Promise<void> {
    for (const end of this.#ends) end();
    await Promise.all(this.#calls);
  }

  #call(id: NodeId, what: string, act: (process: Process) => Promise<unknown>): void {
    const { world, victim, violate } = this.#parts;
    const call = on(world, id, act);
    // The victim's call may fail or never end.
    if (id === victim.id) call.catch(() => {});
    else this.#calls.push(call.catch((error) => violate("call failed", `${what} at ${id}: ${error}`)));
  }

  /** Resolves when the signal is aborted, the time is over, or the drill ends. */
  #last(host: Host, signal: AbortSignal, ms?: number): Promise<void> {
    const { world } = this.#parts;
    return new Promise((resolve) => {
      const end = (): void => {
        if (world.host(host.id) === host) world.on(host.id, () => resolve());
      };
      signal.addEventListener("abort", () => resolve());
      if (ms === undefined) this.#ends.push(end);
      else world.at(world.now + ms, end);
    });
  }

  async #work({ cluster, host }: Process): Promise<void> {
    const tasks = await cluster.tasks();
    await tasks.work(
      queue,
      ({ id, idempotencyKey: key, signal }) =>
        this.#parts.track(host, { name: `${queue} ${id}`, key, signal }, async () => {
          await this.#last(host, signal, this.#drawJobMs(host));
          signal.throwIfAborted();
        }),
      { concurrency: 1, onError() {} },
    );
  }

  /** Returns undefined for a job that lasts as long as the drill, which is often longer than a lease. */
  #drawJobMs(host: Host): number | undefined {
    const { world, fault, victim } = this.#parts;
    // A second job is the victim's, which runs again.
    if (this.#workers.has(host.id)) return 0;
    this.#workers.add(host.id);
    const random = world.random.fork(`long job of ${host.id}`);
    // This fits into the grace period.
    const ms = random.between(2_000, 4_500);
    if (host !== victim || !isPlanned(fault)) return pick(random, [ms, undefined]);
    // A node without long work stops while the calls from before the fault are still open.
    if (random.float() < 0.5) return 250;
    this.busyUntil = world.now + ms;
    return ms;
  }

  async #hold({ cluster, host }: Process): Promise<void> {
    const { world, fault, victim, violate } = this.#parts;
    const coordination = await cluster.coordination();
    await coordination.withLock(`app-held-${host.id}`, async ({ signal }) => {
      this.#holders.add(host.id);
      await this.#last(host, signal);
      if (host === victim) this.#releasedAt = world.now;
      if (signal.aborted && (host !== victim || fault === "pause of 1.5 s"))
        violate("lost lock", `${host.id} has lost its lock: ${signal.reason}`);
    });
  }

  async #takeOver({ cluster }: Process): Promise<void> {
    const { world, fault, cost, victim, faultAt, violate } = this.#parts;
    const judge = (): void => {
      if (this.#releasedAt === undefined && fault !== "kill")
        violate("two holders", `${victim.id} has lost its lock before its signal was aborted`);
      // After the other faults, the victim may go on working under its lock.
      const endsLock = ["clean restart", "kill", "network cut"].includes(fault);
      const tookMs = Math.round(world.now - (endsLock ? faultAt() : this.#releasedAt!));
      if (tookMs > cost.workMs)
        violate("long pause", `the wait for the victim's lock took ${tookMs} of ${cost.workMs} ms`);
    };
    await (await cluster.coordination()).withLock(`app-held-${victim.id}`, judge, patient);
  }
}
