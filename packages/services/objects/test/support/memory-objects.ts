// Objects on a store in memory, with a wall clock that the test moves.
import { type Clock, type Host, seededRandom, systemClock } from "@coterie/host";
import { createFixedLeaderLog } from "@coterie/log-engine/testing";
import { sleepUntil } from "@coterie/node-kit";
import { memoryDisk } from "@coterie/storage";
import { createStore, type Store } from "@coterie/store";
import { memoryNetwork } from "@coterie/transport";
import type { Definitions, Objects } from "../../src/definition.ts";
import { ObjectLimitError, ObjectOptionError } from "../../src/errors.ts";
import { firstDue } from "../../src/inspect/inspect-objects.ts";
import { nodeWiring } from "../../src/node/create-objects.ts";
import { ObjectsNode, type Setup } from "../../src/node/objects-node.ts";
import type { ObjectsOptions } from "../../src/options.ts";

export interface TestOptions extends ObjectsOptions {
  /** The wall clock at the start, in milliseconds since the Unix epoch. Default: the current time. */
  readonly now?: number | undefined;
  /** How much real time `advance` gives background work, such as a step, before the clock moves on. Default: 5,000. */
  readonly workWaitMs?: number | undefined;
}

/** Objects in memory, with a wall clock that only the test moves. Timeouts still use real time. */
export interface TestObjects<Types extends Definitions = Definitions> extends Objects<Types> {
  readonly now: number;
  /** The warnings so far, for instance about alarms and background work that have failed. */
  readonly warnings: readonly string[];
  /** Moves the clock, and runs each alarm at its own time. The clock waits for background work, up to `workWaitMs`. */
  advance(ms: number): Promise<void>;
  /** Drops everything that is not stored, like a crash. Pass new definitions to test an upgrade. */
  restart(definitions?: Definitions): Promise<void>;
}

const alarmsAtOnceMax = 10_000;
const turnMsMax = 5;

/** Where the objects run: on the node in memory, or in a client of it. */
interface Seat extends Pick<Setup, "wire"> {
  readonly store: Store;
  close?(): void;
}

export function testObjects<Types extends Definitions>(
  definitions: Types,
  options: TestOptions = {},
): Promise<TestObjects<Types>> {
  return startTestObjects(definitions, options, (_, store) => ({ store, wire: nodeWiring }));
}

export async function startTestObjects<Types extends Definitions>(
  definitions: Types,
  given: TestOptions,
  seatOn: (host: Host, store: Store) => Seat,
): Promise<TestObjects<Types>> {
  const system = systemClock();
  const { now: start = system.wall(), workWaitMs = 5_000, ...rest } = given;
  // The lease uses real time. A short one would expire while a debugger or another test blocks the process.
  const options = { leaseMs: 600_000, ...rest };
  if (!Number.isSafeInteger(start) || start < 0)
    throw new ObjectOptionError(`now must be a whole number of milliseconds, not ${String(start)}.`);
  if (!(Number.isFinite(workWaitMs) && workWaitMs >= 0))
    throw new ObjectOptionError(
      `workWaitMs must be a number of milliseconds from 0, not ${String(workWaitMs)}.`,
    );
  let wall = start;
  const warnings: string[] = [];
  const host = memoryHost({ ...system, wall: () => wall }, (text) => warnings.push(text));
  const store = await createStore(host, { log: createFixedLeaderLog, voters: [host.id] });
  const seat = seatOn(host, store);
  const release = async (): Promise<void> => {
    seat.close?.();
    await store[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
  };
  let node: ObjectsNode<Types>;

  /** The number of background works that had started when `settle` last looked. One `advance` waits only once for each. */
  let works: number | undefined;
  /** Waits until no method runs, and background work has ended or has had its time. It may be waiting for the test itself. */
  const settle = async (): Promise<void> => {
    for (let until = 0; node.activations.active > 0;) {
      const { isBusy } = node.activations;
      const started = node.metrics().objects_works;
      if (started !== works || (isBusy && until > 0)) until = system.now() + workWaitMs;
      works = started;
      if (!isBusy && system.now() >= until) {
        if (until > 0 && given.workWaitMs === undefined)
          warnings.push(
            `Background work has not ended within ${workWaitMs} ms of real time, so the clock moves on. Set workWaitMs: higher for slow work, lower for work that hangs.`,
          );
        return;
      }
      const began = system.now();
      await sleepUntil(system, began + (isBusy ? 0 : 1));
      // While other tests block the event loop, the work cannot proceed, so that time does not count.
      if (until > 0) until += Math.max(0, system.now() - began - turnMsMax);
    }
  };

  const objects: TestObjects<Types> = {
    host,
    store,
    warnings,
    get prefix() {
      return node.prefix;
    },
    get definitions() {
      return node.definitions;
    },
    get stopped() {
      return node.stopped;
    },
    get now() {
      return wall;
    },
    get: (...args) => node.get(...args),
    call: (...args) => node.call(...args),
    subscribe: (...args) => node.subscribe(...args),
    list: (...args) => node.list(...args),
    metrics: () => node.metrics(),
    async advance(ms) {
      if (!(Number.isFinite(ms) && ms >= 0))
        throw new ObjectOptionError(`advance takes a number of milliseconds from 0, not ${String(ms)}.`);
      const end = wall + ms;
      works = undefined;
      for (let atOnce = 0, last = ""; ;) {
        await settle();
        const due = await firstDue(store, node.prefix, node.definitions);
        if (due === undefined || due.at > end) break;
        const object = `${due.type}/${due.name}`;
        atOnce = due.at > wall || object !== last ? 0 : atOnce + 1;
        last = object;
        if (atOnce > alarmsAtOnceMax)
          throw new ObjectLimitError(
            `The alarm of ${object} is always due again at once, so the clock cannot advance.`,
          );
        wall = Math.max(wall, due.at);
        await node.runDue(due);
      }
      wall = Math.max(wall, end);
    },
    async restart(next = node.definitions) {
      node.stop();
      node = await ObjectsNode.start(host, seat.store, next as Types, options, setup);
    },
    async [Symbol.asyncDispose]() {
      node.stop();
      await release();
    },
  };
  const setup = { wire: seat.wire, testObjects: objects };
  try {
    node = await ObjectsNode.start(host, seat.store, definitions, options, setup);
  } catch (error) {
    await release();
    throw error;
  }
  return objects;
}

function memoryHost(clock: Clock, warn: (text: string) => void): Host {
  const failure = new AbortController();
  const transport = memoryNetwork().transport("test");
  return {
    id: "test",
    epoch: 1,
    clock,
    transport,
    warn,
    random: seededRandom("test"),
    disk: memoryDisk(),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
    reach: () => {},
    metrics: () => ({}),
    measure: () => () => {},
    measured: () => [],
    [Symbol.asyncDispose]: async () => transport[Symbol.asyncDispose](),
  };
}
