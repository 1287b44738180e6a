import { type Closable, closable, endsWithin, withoutContext } from "@coterie/node-kit";
import { sendWhenRoom } from "@coterie/node-kit/internal";
import { failureOf, idsOf, requireDependencies } from "@coterie/node-kit/rpc";
import { checkDecoded, refuseAsyncCodec } from "@coterie/node-kit/wire";
import { type AllowUndefined, refuseUnknown, warnOfSetting } from "@coterie/options";
import type { Cancel, Clock, Codec, NodeId, Transport, Wait } from "@coterie/ports";
import { InvalidOptionError } from "../errors.ts";
import { PipelineKind, PipelineMessage } from "../gen/pipeline.ts";
import { atOnce } from "../outbox/flush-queue.ts";
import { optionNames } from "./option-names.ts";
import { Starts } from "./starts.ts";

export interface WorkerOptions {
  /** The name of the channel for tasks. Pushers must use the same name. Default: `pipeline`. */
  readonly channel?: string;
  /** The maximum number of tasks from one pusher that this worker accepts at a time. Default: 16. */
  readonly credit?: number;
  /** The lease that the pushers use. This worker reports three times per lease. Default: 15,000 ms. */
  readonly leaseMs?: number;
}

/** Disposing of a worker reports its unfinished tasks as lost. */
export interface PipelineWorker extends Disposable {
  /**
   * Stops new tasks, waits for the assigned ones, and disposes of the worker. The signal and the timeout, which is `leaseMs`
   * by default, only end the wait. So does `close`. A handler that awaits this waits for itself, until the timeout.
   */
  drain(wait?: Wait): Promise<void>;
}

const empty = PipelineMessage.decode(new Uint8Array(0));

/** How often a closing worker checks whether it is idle. Before the first check, tasks may still be on their way. */
const closingCheckMs = 500;

/** A handler often awaits a few values that are ready before it computes. */
const watchedMicrotasks = 4;
const resolved = Promise.resolve();

/** The unfinished tasks of one incarnation of a pusher. */
interface Held {
  readonly incarnation: number;
  readonly tasks: Set<number>;
}

/** What `createWorker` returns. */
export type PipelineWorkerHandle = PipelineWorker & Closable;

/**
 * Executes tasks from the given pushers until it is disposed of. A task is done once the handler has resolved. If the handler
 * throws, the pusher gets a `TaskFailedError`. A transport can open each channel name only once at a time.
 */
export function createWorker<Task>(
  dependencies: { readonly transport: Transport; readonly clock: Clock },
  codec: Codec<Task>,
  pushers: readonly NodeId[],
  handler: (task: Task, from: NodeId) => void | Promise<void>,
  options: AllowUndefined<WorkerOptions> = {},
): PipelineWorkerHandle {
  const { transport, clock } = requireDependencies("createWorker", dependencies);
  refuseAsyncCodec(codec);
  refuseUnknown("createWorker", options, optionNames, InvalidOptionError);
  const { credit = 16, leaseMs = 15_000 } = options;
  for (const [name, value] of Object.entries({ credit, leaseMs }))
    if (!(value > 0)) throw new InvalidOptionError(`${name} is ${value}: use a number above 0`);
  const channel = transport.open(options.channel ?? "pipeline", PipelineMessage, { lane: "bulk" });
  const held = new Map<NodeId, Held>();
  const starts = new Starts(clock, leaseMs / 20);
  const closing = Promise.withResolvers<void>();
  let cancelReady: Cancel = () => {};
  let reportsAt = 0;
  let busyAt = 0;
  /** Whether this worker has had a task since its last report. */
  let hasWorked = false;
  let isDraining = false;
  let isClosed = false;

  const ids = idsOf(dependencies);
  let incarnation = ids.nextIncarnation();
  const say = (taking: number): void => {
    for (const pusher of pushers) {
      const holding = [...(held.get(pusher)?.tasks ?? [])];
      channel.send(pusher, { ...empty, kind: PipelineKind.READY, incarnation, credit: taking, holding });
    }
  };
  const ready = (): void => {
    if (hasWorked && clock.now() - reportsAt > leaseMs / 2)
      warnOfSetting(
        `The pipeline worker "${transport.id}" has reported late, so its pushers may count it as lost. credit (${credit}) times a task's computing time must stay below half of leaseMs (${leaseMs}). Lower credit, or raise leaseMs on both sides.`,
      );
    hasWorked = [...held.values()].some(({ tasks }) => tasks.size > 0);
    say(isDraining ? 0 : credit);
    reportsAt = clock.now() + leaseMs / 3;
    cancelReady = clock.wake(reportsAt, ready);
  };

  /** Tasks are tracked for each incarnation, because a restarted pusher reuses task ids. */
  const heldFor = (pusher: NodeId, incarnation: number): Held => {
    const known = held.get(pusher);
    if (known?.incarnation === incarnation) return known;
    const fresh: Held = { incarnation, tasks: new Set() };
    held.set(pusher, fresh);
    return fresh;
  };

  /** Tasks that compute after an `await` all do so before the first result. These microtasks run between theirs. */
  const watch = (tasks: Set<number>, id: number, microtasks: number): void =>
    void resolved.then(() => {
      if (isClosed || !tasks.has(id)) return;
      if (microtasks > 1) watch(tasks, id, microtasks - 1);
      if (clock.now() <= Math.max(reportsAt, busyAt)) return;
      busyAt = clock.now() + leaseMs / 3;
      for (const pusher of pushers)
        channel.send(pusher, { ...empty, kind: PipelineKind.BUSY, incarnation }, atOnce);
    });

  const start = (from: NodeId, { incarnation, id, body }: PipelineMessage, { tasks }: Held): void => {
    const answer = (code: string, message: string): void => {
      const done = { ...empty, kind: PipelineKind.DONE, incarnation, id, code, message };
      // If the report is overdue, tasks keep the event loop busy, and only their results can renew the lease.
      if (channel.send(from, done, clock.now() > reportsAt ? atOnce : undefined)) tasks.delete(id);
      else void sendWhenRoom(channel, from, done).finally(() => tasks.delete(id));
    };
    const fail = (error: unknown): void => {
      const { code, message } = failureOf(error);
      answer(code, message);
    };
    try {
      const result = withoutContext(() => handler(checkDecoded(codec.decode(body)), from));
      if (typeof result?.then === "function") {
        Promise.resolve(result).then(() => answer("", ""), fail);
        watch(tasks, id, watchedMicrotasks);
      } else answer("", "");
    } catch (error) {
      fail(error);
    }
  };

  channel.receive((from, message) => {
    if (message.kind !== PipelineKind.TASK || !pushers.includes(from)) return;
    const ofPusher = heldFor(from, message.incarnation);
    ofPusher.tasks.add(message.id);
    hasWorked = true;
    starts.add(() => start(from, message, ofPusher));
  });

  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    cancelReady();
    starts.close();
    closing.resolve();
    // A report of another incarnation tells the pushers that no further result will come.
    incarnation = ids.nextIncarnation();
    say(0);
    channel[Symbol.dispose]();
  };

  const isBusyFor = (pusher: NodeId): boolean =>
    Boolean(held.get(pusher)?.tasks.size || channel.isTransferring?.(pusher));

  const drain = async (wait: Wait = {}): Promise<void> => {
    refuseUnknown("drain", wait, ["timeoutMs", "signal"], InvalidOptionError);
    const { signal, timeoutMs = leaseMs } = wait;
    if (!(timeoutMs >= 0))
      throw new InvalidOptionError(`timeoutMs is ${timeoutMs}: use a number of at least 0`);
    const deadline = clock.now() + timeoutMs;
    isDraining = true;
    if (!isClosed) say(0);
    while (!isClosed && !signal?.aborted) {
      const checkAt = Math.min(deadline, clock.now() + closingCheckMs);
      await endsWithin(clock, closing.promise, { timeoutMs: checkAt - clock.now(), signal });
      if (checkAt === deadline || !pushers.some(isBusyFor)) break;
    }
    close();
  };

  ready();
  return closable({ drain, [Symbol.dispose]: close });
}
