import type { NodeId } from "@coterie/host";

/** What the callers of a run were told, and what its code has done. */
export interface Run {
  readonly ending: "send" | "cancel";
  /** Whether the start and the ending were both confirmed. Such a run must end without another call. */
  isConfirmed: boolean;
  hasRunLastStep: boolean;
  /** The steps that have begun and not ended. After a crash, some never end. */
  running: number;
  refund?: "begun" | "done";
}

export interface Job {
  readonly name: string;
  readonly key: string;
  readonly takesMs: number;
  /** The child has the same type and key, so it needs its parent's slot. */
  readonly hasChild: boolean;
  /** What the operator does once the job has failed. A forced cancellation comes at any time. */
  readonly ending: "retry" | "retry child" | "force";
}

/** Stands outside the nodes of one world, and remembers through their crashes what they have done and seen. */
export class Observer {
  /** The first violation. */
  wrong: string | undefined;
  /** The nodes on which version 2 is installed. */
  readonly upgraded = new Set<NodeId>();
  /** The objects of the reminders that were confirmed, by the reminder's id. */
  readonly reminders = new Map<number, string>();
  /** The reminders for which `onAlarm` has returned, whether that was committed or not. */
  readonly rung = new Set<number>();
  readonly runs = new Map<string, Run>();
  readonly jobs = new Map<string, { readonly job: Job; isConfirmed: boolean }>();
  /** The jobs whose last step no longer throws, and the runs for which `onFailure` was called. */
  readonly fixed = new Set<string>();
  readonly reported = new Set<string>();
  /** The runs whose step "talk" had lost attempts when they were resumed. They no longer tell that. */
  readonly lostTalks = new Set<string>();
  /** The exceptions that the simulator has not counted yet. */
  readonly exceptions: string[] = [];
  /** The values that the endless run has confirmed. */
  readonly fed = new Set<number>();
  /** Whether the audit has begun to end that run. A client's value may then arrive too late. */
  isLoopEnding = false;
  /** Whether the world has no faults, only nodes that leave, join and upgrade. No work may then be repeated. */
  isCalm = false;
  readonly #facts = new Map<string, unknown>();
  readonly #counts = new Map<string, number>();

  expect(isRight: boolean, wrong: string): void {
    if (!isRight) this.wrong ??= wrong;
  }

  /** Every node must see the same value for `what`, at all times. */
  agree(what: string, value: unknown): void {
    if (!this.#facts.has(what)) this.#facts.set(what, value);
    const first = this.#facts.get(what);
    this.expect(first === value, `${what} was ${first}, and is now ${value}`);
  }

  /** Returns how often `what` has happened, this time included. */
  count(what: string): number {
    const count = (this.#counts.get(what) ?? 0) + 1;
    this.#counts.set(what, count);
    return count;
  }

  /** Each number has one message, and each message has one number. */
  sawBroadcast(name: string, sequence: number, message: unknown): void {
    this.agree(`broadcast ${sequence} of ${name}`, message);
    this.agree(`the sequence number of message ${message}`, sequence);
  }
}

const observers = new WeakMap<readonly NodeId[], Observer>();

/** A world passes the same list of nodes to each of its processes. */
export function observerOf(nodes: readonly NodeId[]): Observer {
  if (!observers.has(nodes)) observers.set(nodes, new Observer());
  return observers.get(nodes)!;
}
