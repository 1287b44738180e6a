import { type Cancel, StoppedError, Waiting } from "@coterie/host";
import { ObjectKeys } from "../core/keys.ts";
import type { Probe, Request, Response, Verdict } from "../core/messages.ts";
import { failed } from "../core/outcome.ts";
import { Activation, type ActivationParts, type Job } from "./activation.ts";
import { busy } from "./caller.ts";
import { Committer } from "./committer.ts";

/** The attempts of one calling process on this node. */
interface Attempts {
  highest: number;
  readonly open: Set<number>;
}

type OwnParts = "committer" | "running" | "nextNumber" | "onIdle";

/** Calling processes whose attempts are remembered, in addition to those with open attempts. */
const sessionsMax = 4_096;

/** The objects that are awake on this node. Accepts their calls, and lets idle objects sleep. */
export class Activations {
  readonly #parts: ActivationParts;
  readonly #awake: Map<string, Activation> = new Map();
  /** The object that has been idle for longest is first. */
  readonly #idle: Set<Activation> = new Set();
  readonly #sessions: Map<string, Attempts> = new Map();
  #cancelSweep: Cancel | undefined;

  constructor(parts: Omit<ActivationParts, OwnParts>) {
    let numbers = 0;
    this.#parts = {
      ...parts,
      committer: new Committer(parts),
      running: new Waiting(parts.host.clock),
      nextNumber: () => ++numbers,
      onIdle: (activation) => this.#onIdle(activation),
    };
  }

  get size(): number {
    return this.#awake.size;
  }

  /** The objects that run a method, a commit or background work. */
  get active(): number {
    return this.#awake.size - this.#idle.size;
  }

  get isBusy(): boolean {
    if (this.active > 0) for (const { isBusy } of this.#awake.values()) if (isBusy) return true;
    return false;
  }

  receive(message: Request | Probe, send: (response: Response) => void): void {
    const { host, session: own, registry, options } = this.#parts;
    const { session, attempt } = message;
    const attempts = this.#attemptsOf(session);
    const respond = (verdict: Verdict): void => {
      attempts.open.delete(attempt);
      send({ ...verdict, session, attempt });
    };
    if (attempts.open.has(attempt)) return;
    // A copy of a request must not run: the first copy may have changed nothing, and then left no trace in the record.
    if (message.kind === "probe" || attempt <= attempts.highest || message.to !== own)
      return respond({ kind: "unknown" });
    attempts.highest = attempt;
    const { type, name, version, timeoutMs } = message;
    if (!registry.owns(type, name, version)) return respond({ kind: "redirected", version });
    const activation = this.#wake(type, name);
    if (activation.size >= options.queueMax)
      return respond({ kind: "rejected", outcome: failed(busy(`${type}/${name}`, options.queueMax)) });
    attempts.open.add(attempt);
    activation.add({ request: message, version, deadline: host.clock.now() + timeoutMs, respond });
  }

  /** Runs what is due for an object. Resolves with whether that was committed. */
  runDue(type: string, name: string, version: number): Promise<boolean> {
    return new Promise((resolve) => {
      const respond: Job["respond"] = ({ kind }) => resolve(kind === "done");
      this.#wake(type, name).add({
        request: undefined,
        version,
        deadline: Number.POSITIVE_INFINITY,
        respond,
      });
    });
  }

  #attemptsOf(session: string): Attempts {
    let attempts = this.#sessions.get(session);
    if (attempts === undefined) {
      for (const [id, { open }] of this.#sessions) {
        if (this.#sessions.size < sessionsMax) break;
        if (open.size === 0) this.#sessions.delete(id);
      }
      attempts = { highest: 0, open: new Set() };
      this.#sessions.set(session, attempts);
    }
    return attempts;
  }

  #wake(type: string, name: string): Activation {
    const keys = new ObjectKeys(this.#parts.options.prefix, type, name);
    const activation = this.#awake.get(keys.record) ?? new Activation(this.#parts, keys);
    this.#awake.set(keys.record, activation);
    this.#idle.delete(activation);
    return activation;
  }

  #onIdle(activation: Activation): void {
    if (!activation.isIdle) return;
    activation.idleSince = this.#parts.host.clock.now();
    this.#idle.add(activation);
    if (this.#cancelSweep === undefined || this.#awake.size > this.#parts.options.awakeMax) this.#sweep();
  }

  #sweep(): void {
    const { host, options, stopped } = this.#parts;
    const now = host.clock.now();
    for (const activation of this.#idle) {
      const until = activation.idleSince + options.idleMs;
      if (until > now && this.#awake.size <= options.awakeMax && !stopped.aborted) {
        this.#cancelSweep ??= host.clock.wake(Math.max(until, now + options.idleMs / 10), () => {
          this.#cancelSweep = undefined;
          this.#sweep();
        });
        return;
      }
      this.#sleep(activation);
    }
  }

  #sleep(activation: Activation): void {
    this.#idle.delete(activation);
    this.#awake.delete(activation.keys.record);
  }

  /** Called when the list of nodes has changed. Drops the objects that now run on other nodes. */
  onPlacement(): void {
    for (const activation of this.#awake.values()) {
      if (activation.isOwned) continue;
      activation.abortWorks("The object has left this node.");
      if (activation.isIdle) this.#sleep(activation);
    }
  }

  close(): void {
    this.#cancelSweep?.();
    this.onPlacement();
    this.#parts.running.refuseAll(() => new StoppedError("The objects of this node were closed."));
  }
}
