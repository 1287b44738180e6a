import type { Clock, Transport } from "@coterie/ports";
import type { Host } from "../host/host.ts";
import { systemNow } from "../time/system-clock.ts";

/** Odd, so that 2^32 steps give different numbers. Large, so that they avoid the times at which later processes start. */
const step = 0x9e37_79b9;

/** Issues the ids of calls, streams, tasks and subscriptions. No id repeats, whatever the wall clock does. */
export class Ids {
  #incarnation: number;
  #lastStreamId: number;

  /** The ids start from the current time, so that they differ after a restart. */
  constructor(wall: number) {
    this.#incarnation = Math.floor(wall) >>> 0;
    this.#lastStreamId = Math.floor(wall) * 1_024;
  }

  nextIncarnation(): number {
    const incarnation = this.#incarnation;
    this.#incarnation = (incarnation + step) >>> 0;
    return incarnation;
  }

  nextStream(): number {
    return ++this.#lastStreamId;
  }
}

const thisProcess = {};
const idsByOwner: WeakMap<object, Ids> = new WeakMap();

/**
 * All nodes with real sockets or the system's clock share the ids of this process. Any other node has its own, so that a
 * simulation does not depend on what ran before it. Its transport, random stream and clock each identify it, because a wrapper
 * may replace the others.
 */
export function idsOf(node: { readonly transport: Transport; readonly clock: Clock }): Ids {
  const { transport, clock, random } = node as typeof node & Partial<Pick<Host, "random">>;
  const isReal = transport.sockets !== undefined || clock.now === systemNow;
  const owners = isReal ? [thisProcess] : [transport, ...(random?.fork ? [random] : []), clock];
  const ids = owners.map((owner) => idsByOwner.get(owner)).find(Boolean) ?? new Ids(clock.wall());
  for (const owner of owners) idsByOwner.set(owner, ids);
  return ids;
}
