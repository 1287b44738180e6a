import {
  type Host,
  type MeasuredPart,
  type MetricsDescription,
  MetricsRegistry,
  type MetricsSource,
  NodeHealth,
  type Random,
} from "@coterie/node-kit";
import { type GroupRegister, HostRegister } from "@coterie/node-kit/internal";
import type { Cancel, Clock, NodeId } from "@coterie/ports";
import { diskRoomOf, openCompactingJournal } from "@coterie/storage";
import { SimulatedDisk } from "../disk/disk.ts";
import { SimulatedStateDisk } from "../disk/state-disk.ts";
import type { Fate, Machine } from "../machine.ts";
import { SimulatedTransport, type TransportParts } from "../network/transport.ts";
import type { Timeline } from "../time/timeline.ts";
import type { MachineModel } from "./machine-model.ts";
import type { Trace } from "./trace.ts";
import { simulatedWarn, WarningClock } from "./warnings.ts";

/** What the host needs from its world. */
export interface HostParts extends TransportParts {
  readonly random: Random;
  readonly model: MachineModel;
  readonly trace: Trace | undefined;
  peersOf(machine: Machine): readonly NodeId[];
  /** The process has stopped itself. */
  failed(machine: Machine, error: Error): void;
  /** The process has reached a named point. */
  reached(machine: Machine, point: string): void;
  /** The process has given a warning. */
  warned(machine: Machine, text: string): void;
}

/** The `Host` of one process on a simulated machine. It has no effect once that process has ended. */
export class SimulatedHost implements Host {
  readonly id: NodeId;
  readonly epoch: number;
  readonly restoredAt: number;
  readonly isAdopted: boolean;
  readonly register: GroupRegister & AsyncDisposable;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: SimulatedTransport;
  readonly disk: SimulatedDisk;
  declare readonly stateDisk?: SimulatedStateDisk;
  declare readonly health?: NodeHealth;
  readonly warn: (text: string) => void;
  readonly #warningClock: WarningClock;
  readonly #parts: HostParts;
  readonly #machine: Machine;
  readonly #incarnation: number;
  readonly #failure = new AbortController();
  readonly #registry = new MetricsRegistry();

  constructor(parts: HostParts, machine: Machine) {
    this.#parts = parts;
    this.#machine = machine;
    this.#incarnation = machine.incarnation;
    this.id = machine.id;
    this.epoch = machine.incarnation - machine.wiped;
    this.restoredAt = Math.max(0, machine.restored - machine.wiped);
    this.isAdopted = this.restoredAt > 0 && machine.adopted === machine.restored;
    this.random = parts.random.fork(`host/${machine.id}/${machine.incarnation}`);
    this.clock = new ProcessClock(parts.timeline, machine, this.random.fork("clock").between(0, 1_000_000));
    this.transport = new SimulatedTransport(parts, machine);
    this.disk = new SimulatedDisk(parts.timeline, machine, parts.trace);
    this.#registry.add("transport", () => this.transport.metrics());
    this.#warningClock = new WarningClock(this.clock);
    this.warn = simulatedWarn((text) => this.#warn(text), this.#warningClock);
    this.register = new HostRegister(this, {
      peers: () => parts.peersOf(machine).filter((peer) => !this.transport.isDisconnected(peer)),
      openJournal: openCompactingJournal,
      roomOf: diskRoomOf,
    });
    const { stateFiles, health } = parts.model;
    if (stateFiles)
      this.stateDisk = new SimulatedStateDisk(this.disk, this.clock, this.random.fork("state"), stateFiles);
    if (!health) return;
    const warn = (text: string): void => {
      parts.trace?.add({ what: "note", node: this.id, text });
      this.#warn(text);
    };
    this.health = new NodeHealth({ clock: this.clock, warn });
    this.#registry.add("health", () => this.health!.metrics());
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  fail(error: Error): void {
    if (!this.#machine.leads(this.#incarnation) || this.failed.aborted) return;
    this.#failure.abort(error);
    this.#parts.failed(this.#machine, error);
  }

  reach(point: string): void {
    if (this.#machine.leads(this.#incarnation)) this.#parts.reached(this.#machine, point);
  }

  #warn(text: string): void {
    if (this.#machine.leads(this.#incarnation)) this.#parts.warned(this.#machine, String(text));
  }

  /** Called after each event of this process. */
  settled(): void {
    this.#warningClock.fireDue();
  }

  /** Announces a step outside the world, and returns its fate. */
  step(text: string): Fate {
    return this.#machine.step(this.#incarnation, "outside", () => text);
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#registry.read();
  }

  measure(name: string, source: MetricsSource, description?: MetricsDescription): () => void {
    return this.#registry.add(name, source, description);
  }

  measured(): readonly MeasuredPart[] {
    return this.#registry.parts();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.health?.[Symbol.dispose]();
    await Promise.all([this.register[Symbol.asyncDispose](), this.transport[Symbol.asyncDispose]()]);
  }
}

/** A machine's clock, with a different origin in each process. */
class ProcessClock implements Clock {
  readonly #timeline: Timeline;
  readonly #machine: Machine;
  readonly #incarnation: number;
  /** The offset to the machine's monotonic clock. */
  readonly #shift: number;

  constructor(timeline: Timeline, machine: Machine, origin: number) {
    this.#timeline = timeline;
    this.#machine = machine;
    this.#incarnation = machine.incarnation;
    this.#shift = origin - machine.clock.local(timeline.now);
  }

  now(): number {
    return this.#machine.clock.local(this.#timeline.now) + this.#shift;
  }

  wall(): number {
    return this.#machine.clock.wall(this.#timeline.now);
  }

  wake(at: number, fn: () => void): Cancel {
    if (at === Number.POSITIVE_INFINITY || !this.#machine.leads(this.#incarnation)) return () => {};
    const timeline = this.#timeline;
    const { clock } = this.#machine;
    const arm = () =>
      timeline.schedule(this.#due(at), "timer", this.#machine, this.#incarnation, 0, () => {
        // The clock has slowed down or stopped since the timer was set, so the timer is not due yet.
        if (clock.local(timeline.now) + this.#shift < at) event = arm();
        else fn();
      });
    let event = arm();
    return () => timeline.callOff(event);
  }

  #due(at: number): number {
    const { now } = this.#timeline;
    const { clock } = this.#machine;
    // An event loop that was blocked reads its sockets before it runs timers that were set in the meantime.
    let due = Math.max(clock.reaches(at - this.#shift, now), this.#machine.caughtUpAt);
    // `due` is rounded and may be slightly too early, so it is increased until this process's clock has reached the time.
    while (clock.local(due) + this.#shift < at) due += Math.max(due, 1) * Number.EPSILON * 8;
    return due;
  }
}
