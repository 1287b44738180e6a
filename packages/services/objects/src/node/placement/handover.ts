import type { Cancel } from "@coterie/ports";
import type { ObjectKeys } from "../../core/keys.ts";
import { holdOf } from "../../core/placement.ts";
import { InterruptedError, type Runtime } from "../../core/runtime.ts";
import type { Parts } from "../parts.ts";
import type { Ownership } from "./registry.ts";

/** An object that runs a method, a commit or background work on this node. */
export interface ActiveObject {
  readonly keys: ObjectKeys;
  readonly isOwned: boolean;
  readonly isHome: boolean;
  readonly hasWork: boolean;
  abortWorks(reason: string, Reason?: typeof InterruptedError): void;
}

interface Hold {
  readonly id: string;
  /** Until then, new work still has half of the limit to end. */
  readonly startsUntil: number;
  readonly cancel: Cancel;
}

/** Keeps an object on this node while it has running work, although it belongs on another node now. */
export class Handover {
  readonly #parts: Parts;
  readonly #registry: Ownership;
  readonly #holds: Map<ActiveObject, Hold> = new Map();
  #cancelPublish: Cancel | undefined;

  constructor(parts: Parts, registry: Ownership) {
    this.#parts = parts;
    this.#registry = registry;
  }

  get size(): number {
    return this.#holds.size;
  }

  /** A paused run starts no work, like a run that must move. Its alarm continues it. */
  movingOf(object: ActiveObject): Runtime["moving"] {
    if (this.#registry.isLeaving || this.#registry.pause?.isOn) return "now";
    const hold = this.#holds.get(object);
    if (hold === undefined) return undefined;
    return this.#parts.host.clock.now() < hold.startsUntil ? "soon" : "now";
  }

  /** Called with the active objects when the list of nodes has changed. */
  review(active: readonly ActiveObject[]): void {
    const registry = this.#registry;
    let hasNew = false;
    for (const object of active) {
      const mustMove = registry.isLeaving || !object.isHome;
      if (!mustMove || !registry.isListed) this.release(object);
      else if (!this.#holds.has(object)) {
        this.#hold(object);
        hasNew = true;
      }
    }
    if (hasNew) this.#publish();
    for (const object of active) {
      if (object.isOwned) continue;
      this.release(object);
      object.abortWorks("The object has left this node.");
    }
  }

  #hold(object: ActiveObject): void {
    const { host, options } = this.#parts;
    const now = host.clock.now();
    // A node that closes sets its own limit.
    const cancel = this.#registry.isLeaving
      ? () => {}
      : host.clock.wake(now + options.moveMs, () => this.#interrupt([object], "moveMs"));
    const { type, name } = object.keys;
    this.#holds.set(object, { id: holdOf(type, name), startsUntil: now + options.moveMs / 2, cancel });
  }

  /** Lets an object move. Many holds make a long entry, which is therefore written less often. */
  release(object: ActiveObject): void {
    this.#holds.get(object)?.cancel();
    if (!this.#holds.delete(object) || this.#parts.stopped.aborted) return;
    const { clock } = this.#parts.host;
    this.#cancelPublish ??= clock.wake(clock.now() + 5 + this.#holds.size / 10, () => this.#publish());
  }

  #publish(): void {
    this.#cancelPublish?.();
    this.#cancelPublish = undefined;
    this.#registry.hold(new Set([...this.#holds.values()].map(({ id }) => id)));
  }

  /** Aborts the work of all objects, because the node cannot wait any longer. */
  interruptAll(active: readonly ActiveObject[]): void {
    this.#interrupt(active, "graceMs");
  }

  #interrupt(objects: readonly ActiveObject[], limit: string): void {
    const { counters, warn } = this.#parts;
    const working = objects.filter(({ hasWork }) => hasWork);
    for (const object of objects) this.release(object);
    if (working.length === 0) return;
    this.#publish();
    const text = "The object must leave this node, and its work has not ended in time.";
    for (const object of working) object.abortWorks(text, InterruptedError);
    counters.works_interrupted += working.length;
    const { type, name } = working[0]!.keys;
    const others = working.length > 1 ? ` and of ${working.length - 1} more objects` : "";
    warn(
      limit,
      `The work of ${type}/${name}${others} is aborted, because it has to leave this node. A workflow's step runs again. To give work more time, raise ${limit === "graceMs" ? "timeoutMs of cluster.close, or graceMs" : limit}.`,
    );
  }

  close(): void {
    this.#cancelPublish?.();
    for (const object of this.#holds.keys()) this.release(object);
  }
}
