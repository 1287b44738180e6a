import { setTimeout as sleep } from "node:timers/promises";

/** The result of a load generator. */
export interface Figures {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** Runs clients that each make one call after another. The first tenth of the time is a warm-up, and is not measured. */
export async function load(
  clients: number,
  durationMs: number,
  call: (n: number) => Promise<unknown>,
): Promise<Figures> {
  const began = performance.now();
  const counted = began + durationMs / 10;
  const end = began + durationMs;
  const latencies: number[] = [];
  let next = 0;
  const client = async (): Promise<void> => {
    for (let now = performance.now(); now < end;) {
      await call(next++);
      const done = performance.now();
      if (now >= counted && done <= end) latencies.push(done - now);
      now = done;
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  latencies.sort((a, b) => a - b);
  const at = (share: number): number =>
    latencies[Math.min(latencies.length - 1, Math.floor(latencies.length * share))] ?? Number.NaN;
  return {
    perSecond: latencies.length / ((end - counted) / 1000),
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
  };
}

/**
 * Resolves with the calls per second until the last call has ended. Unlike `load`, it counts every call, so it also suits rounds
 * that last only as long as a few calls.
 */
export async function rate(
  clients: number,
  durationMs: number,
  call: () => Promise<unknown>,
): Promise<number> {
  const { calls, tookMs } = await turn({ callers: clients, durationMs }, call);
  return (calls * 1_000) / tookMs;
}

/**
 * Either callers that each make one call after another (a closed loop), for a time or until they have made so many calls
 * together, or calls at a fixed rate (an open loop).
 */
export type Load =
  | { readonly callers: number; readonly durationMs: number }
  | { readonly callers: number; readonly calls: number }
  | { readonly perSecond: number; readonly durationMs: number };

export interface Turn {
  readonly calls: number;
  /** Until the last call has ended. */
  readonly tookMs: number;
  /** Only an open loop has latencies. */
  readonly latenciesMs: readonly number[];
}

/** Makes the calls of a load, and waits for all of them. */
export async function turn(load: Load, call: () => Promise<unknown>): Promise<Turn> {
  if ("perSecond" in load) return openLoop(load.perSecond, load.durationMs, call);
  const began = performance.now();
  let calls = 0;
  const hasEnded = (): boolean =>
    "calls" in load ? calls >= load.calls : performance.now() - began >= load.durationMs;
  const caller = async (): Promise<void> => {
    while (!hasEnded()) {
      calls++;
      await call();
    }
  };
  await Promise.all(Array.from({ length: load.callers }, caller));
  return { calls, tookMs: performance.now() - began, latenciesMs: [] };
}

/** A latency counts from the time at which the call was due. So a stall delays every call that it holds up, and omits none. */
export async function openLoop(
  perSecond: number,
  durationMs: number,
  call: () => Promise<unknown>,
  clock: { now(): number; sleep(ms: number): Promise<unknown> } = { now: () => performance.now(), sleep },
): Promise<Turn> {
  const began = clock.now();
  const calls = Math.ceil((perSecond * durationMs) / 1_000);
  const pending: Promise<number>[] = [];
  for (let i = 0; i < calls; i++) {
    const due = began + (i * 1_000) / perSecond;
    for (let now = clock.now(); now < due; now = clock.now()) await clock.sleep(due - now);
    const latency = call().then(() => clock.now() - due);
    // A failure is thrown below.
    latency.catch(() => {});
    pending.push(latency);
  }
  const latenciesMs = await Promise.all(pending);
  return { calls, tookMs: clock.now() - began, latenciesMs };
}
