import { createMembership } from "@coterie/gossip";
import { type Host, StoppedError, systemClock } from "@coterie/node-kit";
import { attachToHook, checkMiddleware, decorated, useMiddleware } from "@coterie/node-kit/internal";
import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { lengthenLeases } from "@coterie/store/internal";
import type { ClientOptions } from "../client/connect.ts";
import type { ClusterHandle } from "../cluster.ts";
import { ClusterOptionError } from "../errors.ts";
import { startCluster } from "../node/start-cluster.ts";
import type { NodeStartOptions } from "../node/start-options.ts";
import type { ServicesOptions } from "../services/options.ts";
import { Advancer } from "./advancer.ts";
import { instanceOn } from "./instance.ts";
import { loneHost } from "./lone-host.ts";
import { demandRealTimers } from "./real.ts";
import { TestClock } from "./test-clock.ts";
import { watchWork } from "./watch-work.ts";
import { withCallers } from "./with-callers.ts";
import { watchCalls, withServices } from "./with-services.ts";

/** The options of the services that a test may set. The state is always in memory. */
export type TestServicesOptions = Pick<ServicesOptions, "coordination" | "queues" | "documents"> &
  Pick<ClientOptions, "middleware">;

/** Options of `testCluster`. */
export interface TestClusterOptions extends TestServicesOptions {
  /** The time at the start, as a date or in milliseconds since 1970. Default: the current time. */
  readonly now?: Date | number | undefined;
  /** How much real time `advance` gives a running handler, step or method before the clock moves on. Default: 2,000. */
  readonly workWaitMs?: number | undefined;
  /** Called whenever the clock has moved. Use it to set your test runner's fake `Date`. */
  readonly onTime?: ((now: number) => void) | undefined;
  /** Gets the node's warnings, for instance about failed jobs. Default: they are printed. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

/** A cluster of one node in memory, whose clock only the test moves. */
export interface TestCluster extends ClusterHandle {
  /** The cluster's time, in milliseconds since 1970. */
  readonly now: number;
  /**
   * Moves the clock, and runs each job, retry, schedule and step at its own time. Resolves when they have ended. `advance(0)`
   * waits for the work that is due now. Throws `ClusterOptionError` and `StoppedError`.
   */
  advance(ms: number): Promise<void>;
  /**
   * Returns a handle for one more process of the application, such as its next release. It has its own `tasks` and `objects`, and
   * its `close` stops only these. All other services are the cluster's. Throws `StoppedError`.
   */
  instance(): ClusterHandle;
}

const optionNames: Readonly<Record<keyof TestClusterOptions, true>> = {
  now: true,
  workWaitMs: true,
  onTime: true,
  onWarning: true,
  coordination: true,
  queues: true,
  documents: true,
  middleware: true,
};

// The node never fails, so all leases get the longest time that their service allows. They then need few renewals.
const leaseMs = 3_600_000;
const storeLeaseMs = 30 * 86_400_000;

/** Starts an empty cluster for a test. It opens no socket and no file, and reads no environment variable. Throws `OptionError`. */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  demandRealTimers("testCluster");
  refuseUnknown("testCluster", options, optionNames, ClusterOptionError);
  const { now = systemClock().wall(), workWaitMs, onTime, coordination, queues, documents } = options;
  const { onWarning = (text: string): void => process.emitWarning(text, "CoterieWarning") } = options;
  const start = typeof now === "object" ? Number(now ?? Number.NaN) : now;
  if (!Number.isSafeInteger(start) || start < 0)
    throw new ClusterOptionError(`now must be a Date or milliseconds since 1970, not ${String(now)}.`);
  checkMiddleware(options.middleware);
  demandDuration("workWaitMs must be", workWaitMs ?? 0);
  for (const [name, value] of Object.entries({ onTime, onWarning }))
    if (value !== undefined && typeof value !== "function")
      throw new ClusterOptionError(`${name} must be a function, not ${String(value)}.`);

  const clock = new TestClock(start);
  const advancer = new Advancer({ clock, workWaitMs, onTime, onWarning });
  const parts = {
    clock: clock.forHost,
    receivers: new Map(),
    warn: onWarning,
    onWrite: () => clock.noteChange(),
  };
  const createHost = (id: string): Host => {
    const host = loneHost(id, parts);
    useMiddleware(host, options.middleware);
    attachToHook(host, { pollers: advancer.pollers });
    watchWork(host, (work, run) => advancer.watch(work, run));
    return host;
  };
  const host = createHost("test");
  const membership = createMembership(host, { seeds: [] });
  const own: NodeStartOptions = {
    founders: [host.id],
    inMemory: true,
    log: () => {},
    logClock: clock.forLogs,
    coordination: { ...coordination, leaseMs },
    queues: { ...queues, leaseMs },
    ...(documents && { documents }),
  };
  const node = withCallers(
    await startCluster(host, membership, own, async () => membership[Symbol.asyncDispose]()),
  );
  onTime?.(start);

  const instances: ClusterHandle[] = [];
  let isClosed = false;
  const demandOpen = (): void => {
    if (isClosed) throw new StoppedError("The test cluster was closed.");
  };
  const members: Pick<TestCluster, "now" | "advance" | "instance" | "close" | typeof Symbol.asyncDispose> = {
    get now() {
      return host.clock.wall();
    },
    [Symbol.asyncDispose]: () => members.close(),
    async advance(ms) {
      demandDuration("advance takes", ms);
      demandOpen();
      await advancer.advance(ms);
      for (const one of [node, ...instances]) one.host.failed.throwIfAborted();
    },
    instance() {
      demandOpen();
      const instance = withCallers(instanceOn(node, createHost(`instance-${instances.length + 1}`)));
      instances.push(instance);
      const close = (wait?: Wait): Promise<void> => advancer.advanceUntil(instance.close(wait));
      return decorated(onTestClock(instance, advancer, options), {
        close,
        [Symbol.asyncDispose]: () => close(),
      });
    },
    async close(wait?: Wait) {
      advancer.unfollow();
      // The time limits of closing must pass, too.
      if (instances.length > 0)
        await advancer.advanceUntil(Promise.all(instances.map((one) => one.close(wait))));
      await advancer.advanceUntil(node.close(wait));
      isClosed = true;
      clock.clear();
    },
  };
  return decorated(onTestClock(node, advancer, options), members);
}

/** Adapts the services of a handle to a clock that stands still, and then skips days. */
function onTestClock(
  node: ClusterHandle,
  advancer: Advancer,
  { coordination }: TestClusterOptions,
): ClusterHandle {
  // The default time limit of `withLock` would follow the long lease.
  const lockTimeoutMs = Math.max(10_000, 2 * (coordination?.leaseMs ?? 10_000));
  const cluster = withServices(node, {
    store(store) {
      lengthenLeases(store, storeLeaseMs);
      return store;
    },
    tasks: (tasks) =>
      watchCalls(tasks, ["run", "runFlow", "result"], (method, _, result) =>
        advancer.explainWait(`tasks.${method}`, result),
      ),
    coordination(service) {
      if (coordination?.timeoutMs !== undefined) return service;
      const withLock: typeof service.withLock = (name, work, given) =>
        service.withLock(name, work, { ...given, timeoutMs: given?.timeoutMs ?? lockTimeoutMs });
      return decorated(service, { withLock });
    },
  });
  const objects: ClusterHandle["objects"] = async (definitions, given) => {
    // The objects need the long leases too.
    await cluster.store({ signal: given?.signal, timeoutMs: given?.timeoutMs });
    const opened = await node.objects(definitions, given);
    if (given?.runs !== false) advancer.follow(opened);
    return opened;
  };
  return decorated(cluster, { objects });
}

function demandDuration(what: string, ms: number): void {
  if (!(Number.isFinite(ms) && ms >= 0))
    throw new ClusterOptionError(`${what} a number of milliseconds from 0, not ${String(ms)}.`);
}
