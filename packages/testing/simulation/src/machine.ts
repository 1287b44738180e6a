import type { NodeId } from "@coterie/ports";
import type { Platter } from "./disk/platter.ts";
import { MachineClock } from "./time/clock.ts";

/** The kinds of events. Their indices are part of the digest. */
export const kinds = ["timer", "message", "disk", "start", "client", "nemesis", "world"] as const;
export type Kind = (typeof kinds)[number];

/** A scheduled event. To cancel it, clear `act`. */
export interface Event {
  readonly at: number;
  readonly order: number;
  readonly kind: Kind;
  /** The machine of the event. Undefined for events of the world itself. */
  readonly machine: Machine | undefined;
  /** The process that the event is for. `anyIncarnation`: the process that runs at that time. */
  readonly life: number;
  /** Distinguishes the event from others of its kind in the digest. */
  readonly salt: number;
  act: (() => void) | undefined;
}

/** A version of the simulated program. Nodes begin with 1, and 2 is the option `nextRelease`. */
export type Release = 1 | 2;

export const anyIncarnation = -1;

/** Something that a node is about to do, with an effect outside its process. */
export interface NodeStep {
  readonly node: NodeId;
  /** `name`: a file is created, renamed or removed. `outside`: a step that a test has declared with `outsideStep`. */
  readonly type: "write" | "sync" | "name" | "message" | "outside";
  /** Such as "sync log/1.wal", or a message's channel and type. */
  readonly text: string;
}

/** What happens to a step: it fails (a message is lost), or it takes so many milliseconds longer. */
export type Fate = "fails" | number;

/**
 * A machine of the world. Its clock and disk survive crashes. `incarnation` numbers the runs of the node's process. Code of
 * earlier processes has no effect.
 */
export class Machine {
  readonly id: NodeId;
  readonly index: number;
  readonly clock: MachineClock = new MachineClock();
  readonly platter: Platter;
  /** The number of the current or last process, from 1. */
  incarnation = 0;
  /** The last process before the disk was replaced with an empty one. The node counts its starts from there. */
  wiped = 0;
  /** The first process on a disk that was restored to an earlier state. 0: none. */
  restored = 0;
  /** The value of `restored` if that disk was adopted, or 0. */
  adopted = 0;
  /** Whether a process has got as far as its `start`. */
  hasRun = false;
  /** The installed release. */
  release: Release = 1;
  up = false;
  /** Events that arrived while the machine was paused. Undefined if it is not paused. */
  held: Event[] | undefined;
  pausedAt = 0;
  /** When the machine will have processed the events that were held during its last pause. */
  caughtUpAt = 0;
  /** The `SimulatedHost` of the current process. With that type, this file and host.ts would import each other. */
  // biome-ignore lint/suspicious/noExplicitAny: programs that observe events use the members of SimulatedHost.
  host: any;
  /** The result of the node's start function, once it has resolved. */
  running: unknown;
  /** Called before each step. It may crash the machine. */
  onStep: ((step: NodeStep) => Fate) | undefined;

  constructor(id: NodeId, index: number, platter: Platter) {
    this.id = id;
    this.index = index;
    this.platter = platter;
  }

  /** Announces a step of the process `incarnation`, and returns its fate. The process may have ended afterwards. */
  step(incarnation: number, type: NodeStep["type"], text: () => string): Fate {
    return this.onStep && this.leads(incarnation) ? this.onStep({ node: this.id, type, text: text() }) : 0;
  }

  leads(incarnation: number): boolean {
    return this.up && this.incarnation === incarnation;
  }
}
