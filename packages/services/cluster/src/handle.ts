// What the handles of a node and of a client have in common.

import type { CoordinationNode } from "@coterie/coordination/internal";
import { Deadline, errorText, type Host, TimeoutError } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import type { BaseQueues } from "@coterie/queue/internal";
import { drainMs } from "@coterie/service-kit/internal/remote";
import type { TasksHandle } from "@coterie/tasks";
import type { ClusterHandle, ClusterServices } from "./cluster.ts";
import type { ClusterObjects } from "./cluster-objects.ts";
import { ClusterOptionError } from "./errors.ts";

export const defaultWaitMs = 30_000;
export const leaveMs = 120_000;
/** Container platforms kill a process 10 s after they have asked it to stop. */
const closeMs = 8_000;
/** The part of the time for closing that is not given to running jobs. */
const afterJobsMs = 3_000;

/** Throws `ClusterOptionError`, or the signal's reason. */
export function deadlineOf(clock: Clock, wait: Wait, defaultMs: number): Deadline {
  wait.signal?.throwIfAborted();
  const timeoutMs = wait.timeoutMs ?? defaultMs;
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
    throw new ClusterOptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
  return new Deadline(clock, wait, defaultMs);
}

/** `described` has the names of the services that `open` opens. A handle has its own method for most of them. */
export async function openServices<Name extends keyof ClusterServices>(
  cluster: Pick<ClusterHandle, keyof ClusterServices>,
  described: readonly string[],
  open: (name: string) => Promise<unknown>,
  names: readonly Name[],
  wait: Wait,
): Promise<Pick<ClusterServices, Name>> {
  const known = [...described, "tasks"];
  if (!Array.isArray(names) || !names.every((name) => known.includes(name)))
    throw new ClusterOptionError(
      `services takes a list of ${known.join(", ")}, not ${JSON.stringify(names)}.`,
    );
  const opened = (names as readonly Name[]).map(async (name) => [
    name,
    await (cluster[name]?.(wait) ?? open(name)),
  ]);
  return Object.fromEntries(await Promise.all(opened));
}

export function timeToClose(clock: Clock, { timeoutMs }: Wait, objects: ClusterObjects): Deadline {
  return deadlineOf(clock, { timeoutMs }, Math.max(closeMs, (objects.graceMs || 0) + afterJobsMs));
}

/** How long a handle that closes answers its open calls. */
export const answerMsOf = ({ timeoutMs }: Deadline): number => Math.min(drainMs, timeoutMs / 2);

export interface RunningWork {
  readonly tasks: TasksHandle | undefined;
  readonly objects: ClusterObjects;
  /** Returns a service if it is open. */
  opened?(name: string): unknown;
  /** Takes no more calls from other processes, and answers the open ones. */
  answerCalls?(timeoutMs: number): Promise<unknown> | undefined;
  /** Drains the services, as their descriptions say. */
  drain(wait: Wait): Promise<unknown>;
  dispose(): Promise<unknown>;
}

/**
 * Lets the work of a node that leaves end, with the time limits of `close`. The services stay open, and calls that wait for a
 * message or a lock go on waiting, because their error could end the process during its removal. Does not throw.
 */
export async function finishBeforeLeaving(
  host: Host,
  { tasks, objects, opened }: Pick<RunningWork, "tasks" | "objects" | "opened">,
  finishOthers?: (deadline: Deadline) => Promise<void>,
): Promise<void> {
  const deadline = timeToClose(host.clock, {}, objects);
  const grace = new Deadline(host.clock, { timeoutMs: deadline.timeoutMs - afterJobsMs });
  const finish = async (): Promise<void> => {
    await Promise.all([tasks?.drain?.(grace.left), objects.drain(grace.timeoutMs, undefined)]);
    await (opened?.("queues") as BaseQueues | undefined)?.stopReceiving(grace.left);
    await objects[Symbol.asyncDispose]();
  };
  try {
    await deadline.race(Promise.all([finish(), finishOthers?.(deadline)]), "The time is over.");
  } catch (error) {
    host.warn(
      `${host.id} leaves before it could finish its work, which other nodes get when its leases end. ${errorText(error)}`,
    );
  }
}

/** Lets running work end, and closes the services. `signal` ends the time for running jobs. */
export async function closeServices(
  host: Host,
  deadline: Deadline,
  signal: AbortSignal | undefined,
  { tasks, objects, opened, answerCalls, drain, dispose }: RunningWork,
): Promise<void> {
  const { clock } = host;
  const { timeoutMs } = deadline;
  const reserveMs = Math.min(afterJobsMs, timeoutMs / 2);
  const close = async (): Promise<void> => {
    const until = clock.now() + timeoutMs - reserveMs;
    const left = (): Wait => ({ signal, timeoutMs: Math.max(0, until - clock.now()) });
    // Jobs and steps may use each other and the queues until they have ended.
    await Promise.all([tasks?.drain?.(left()), objects.drain(timeoutMs - reserveMs, signal)]);
    // Handlers may take locks. They and the holders of locks may use every other service.
    await (opened?.("queues") as BaseQueues | undefined)?.finishWork(left());
    await (opened?.("coordination") as CoordinationNode | undefined)?.finishWork(left());
    // Work that has used up its time must leave some for the answers, and those for the release of locks.
    await answerCalls?.(Math.min(drainMs, Math.max(until - clock.now(), reserveMs / 4)));
    await tasks?.close(left());
    await drain(left());
    await objects[Symbol.asyncDispose]();
    await dispose();
  };
  try {
    // A node needs the rest of the time for the transfer of leaderships.
    await deadline.step(timeoutMs - reserveMs / 2).race(close(), "The services did not close in time.");
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error;
    host.warn(
      `Node ${host.id} stops before it could release all locks and messages. Other nodes get them when their leases end.`,
    );
  }
}
