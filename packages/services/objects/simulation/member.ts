import { type Host, type NodeId, StoppedError } from "@coterie/host";
import type { Settings } from "@coterie/simulation";
import type { Store } from "@coterie/store";
import type { Objects } from "../src/index.ts";
import { defineAll, type Surroundings, type Types } from "./definitions.ts";
import { type Observer, observerOf } from "./observer.ts";
import { nodePlace, type Place } from "./places.ts";

/** The time in which faults occur. */
export const durationMs = 10_000;
/** The cells that every node subscribes to. They are never deleted. */
export const followed: readonly string[] = ["a", "b"];

/** One process: a node or a client, whose objects leave and join again, and a subscriber. */
export class Member implements Surroundings {
  readonly host: Host;
  readonly store: Store;
  readonly observer: Observer;
  /** The latest broadcast that this process has received from each followed cell. */
  readonly received = new Map<string, number>();
  readonly #place: Place;
  readonly #settings: Settings;
  #objects: Objects<Types> | undefined;
  #changing: Promise<void>;

  constructor(place: Place, observer: Observer, settings: Settings) {
    const { host, store } = place;
    this.#place = place;
    this.host = host;
    this.store = store;
    this.observer = observer;
    this.#settings = settings;
    observer.isCalm = settings.isCalm === 1;
    this.#changing = this.#join();
    if (settings.upgrades && !observer.upgraded.has(host.id)) void this.#upgrade();
  }

  /** Throws while this node takes no part in the objects. */
  get objects(): Objects<Types> {
    if (this.#objects) return this.#objects;
    throw Object.assign(new StoppedError("This node has left."), { mayCommit: false });
  }

  /** Resolves once the node has joined. */
  get joined(): Promise<void> {
    return this.#changing;
  }

  readonly pause = (ms: number): Promise<void> =>
    new Promise((resolve) => this.host.clock.wake(this.host.clock.now() + ms, resolve));

  /** Closes the objects, so that they move to other nodes, and opens them again. */
  leave(forMs: number): void {
    this.#changing = this.#changing.then(async () => {
      const { objects } = this;
      this.#objects = undefined;
      await objects[Symbol.asyncDispose]();
      await this.pause(forMs);
      await this.#join();
    });
  }

  async #upgrade(): Promise<void> {
    await this.pause(this.host.random.fork("upgrade").between(0, durationMs));
    this.observer.upgraded.add(this.host.id);
    this.leave(0);
  }

  async #join(): Promise<void> {
    const definitions = defineAll(this, this.observer.upgraded.has(this.host.id) ? 2 : 1);
    const { idleMs, lostAttemptsMax, leaseMs = 1_500 } = this.#settings;
    const options = {
      leaseMs: Number(leaseMs),
      methodTimeoutMs: 1_500,
      idleMs: Number(idleMs),
      lostAttemptsMax: Number(lostAttemptsMax),
    };
    while (this.#objects === undefined)
      try {
        this.#objects = await this.#place.open(definitions, options);
      } catch (error) {
        // Without a majority, the store's errors are expected.
        this.observer.expect(error instanceof Error && "code" in error, `createObjects throws ${error}`);
        await this.pause(100);
      }
    for (const name of followed) void this.#follow(this.#objects, name);
  }

  async #follow(objects: Objects<Types>, name: string): Promise<void> {
    let last = this.received.get(name) ?? 0;
    let ending = "without an error";
    try {
      for await (const { sequence, message } of objects.subscribe("cell", name, { after: last })) {
        this.observer.expect(sequence === last + 1, `broadcast ${sequence} of ${name} came after ${last}`);
        this.observer.sawBroadcast(name, sequence, message);
        last = sequence;
        if (this.#objects === objects) this.received.set(name, last);
      }
    } catch (error) {
      ending = `with ${error}`;
    }
    const mayEnd = this.#objects !== objects || this.host.failed.aborted;
    this.observer.expect(mayEnd, `the subscription to ${name} ended ${ending}`);
  }
}

export async function startMember(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  return new Member(await nodePlace(host, nodes), observerOf(nodes), settings);
}
