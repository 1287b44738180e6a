import { StoppedError, Waiting } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Probe, Request, Response, Verdict } from "../../core/calls/messages.ts";
import { failed } from "../../core/calls/outcome.ts";
import { type Due, ObjectKeys } from "../../core/keys.ts";
import { busy } from "../calls/caller.ts";
import { Handover } from "../placement/handover.ts";
import { Activation, type ActivationParts, type Job } from "./activation.ts";

/** The attempts of one calling process on this node. */
interface Attempts {
  highest: number;
  /** The function that withdraws each open attempt. */
  readonly open: Map<number, () => void>;
}

type OwnParts = "handover" | "running" | "nextNumber" | "onIdle";

/** Calling processes whose attempts are remembered, in addition to those with open attempts. */
const sessionsMax = 4_096;

/** The objects that are awake on this node. Accepts their calls, and lets idle objects sleep. */
export class Activations {
  readonly #parts: ActivationParts;
  readonly #awake: Map<string, Activation> = new Map();
  /** The object that has been idle for longest is first. */
  readonly #idle: Set<Activation> = new Set();
  /** The objects that were active when the list of nodes changed. They may belong elsewhere now. */
  readonly #inDoubt: Set<Activation> = new Set();
  readonly #sessions: Map<string, Attempts> = new Map();
  #cancelSweep: Cancel | undefined;

  constructor(parts: Omit<ActivationParts, OwnParts>) {
    let numbers = 0;
    this.#parts = {
      ...parts,
      handover: new Handover(parts, parts.registry),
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

  /** The objects that stay on this node only until their work is done. */
  get held(): number {
    return this.#parts.handover.size;
  }

  get isBusy(): boolean {
    if (this.active > 0) for (const { isBusy } of this.#awake.values()) if (isBusy) return true;
    return false;
  }

  receive(message: Request | Probe, send: (response: Response) => void): void {
    const { host, session: own, options, types, registry } = this.#parts;
    const { session, attempt } = message;
    const attempts = this.#attemptsOf(session);
    let cancelWatch: Cancel | undefined;
    const respond = (verdict: Verdict): void => {
      cancelWatch?.();
      attempts.open.delete(attempt);
      send({ ...verdict, session, attempt });
    };
    const withdraw = attempts.open.get(attempt);
    if (withdraw) return message.kind === "probe" && message.withdraw ? withdraw() : undefined;
    // A copy of a request must not run: the first copy may have changed nothing, and then left no trace in the record.
    if (message.kind === "probe" || attempt <= attempts.highest || message.to !== own)
      return respond({ kind: "unknown" });
    attempts.highest = attempt;
    const { type, name, version, method, timeoutMs, startMs } = message;
    if (options.runs && types.get(type)?.methods.has(method) === false)
      registry.onMissingMethod(type, method);
    if (!this.#takes(type, name, version)) return respond({ kind: "redirected", version });
    const activation = this.#wake(type, name);
    if (activation.size >= options.queueMax)
      return respond({ kind: "rejected", outcome: failed(busy(`${type}/${name}`, options.queueMax)) });
    const now = host.clock.now();
    const startBy = startMs === undefined ? undefined : now + startMs;
    const job: Job = { request: message, version, deadline: now + timeoutMs, startBy, respond };
    attempts.open.set(attempt, () => activation.withdraw(job));
    if (startBy !== undefined && activation.isBusy) cancelWatch = activation.watchStart(job);
    activation.add(job);
  }

  #takes(type: string, name: string, version: number): boolean {
    const { registry } = this.#parts;
    return registry.takes(type, name, version) || (this.held > 0 && this.#keepsWorking(type, name, version));
  }

  /** Whether the object has background work on this node, and may go on with it. */
  #keepsWorking(type: string, name: string, version: number): boolean {
    const activation = this.#awake.get(new ObjectKeys(this.#parts.options.prefix, type, name).record);
    return activation?.hasWork === true && activation.takes(version);
  }

  /** A node that closes starts alarms only for the objects whose work it waits for. */
  takesDue({ type, name, version }: Due): boolean {
    return this.#parts.registry.isLeaving
      ? this.#keepsWorking(type, name, version)
      : this.#takes(type, name, version);
  }

  /** Runs what is due for an object. With `lostAttempts`, parks its alarm instead. Resolves with whether that was committed. */
  runDue({ type, name, version }: Due, lostAttempts?: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#wake(type, name).add({
        request: undefined,
        version,
        deadline: Number.POSITIVE_INFINITY,
        lostAttempts,
        respond: ({ kind }) => resolve(kind === "done"),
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
      attempts = { highest: 0, open: new Map() };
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
    this.#parts.handover.release(activation);
    const hasMoved = this.#inDoubt.delete(activation) && !(activation.isOwned && activation.isHome);
    if (hasMoved || activation.isDone) return this.#sleep(activation);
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

  /** Called when the list of nodes has changed. Drops the objects that now run on other nodes, unless they have running work. */
  onPlacement(): void {
    for (const activation of this.#idle) if (!activation.isOwned) this.#sleep(activation);
    const active = this.#active();
    for (const activation of active) this.#inDoubt.add(activation);
    this.#parts.handover.review(active);
  }

  /** Aborts all background work, without counting that against it. */
  interrupt(): void {
    this.#parts.handover.interruptAll(this.#active());
  }

  #active(): Activation[] {
    return this.active === 0 ? [] : [...this.#awake.values()].filter(({ isIdle }) => !isIdle);
  }

  close(): void {
    this.#cancelSweep?.();
    this.onPlacement();
    this.#parts.handover.close();
    this.#parts.running.refuseAll(() => new StoppedError("The objects of this node were closed."));
  }
}
