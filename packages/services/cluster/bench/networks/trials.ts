// Each trial gets a new cluster, whose links are fast until the trial shapes them.
import { setTimeout as sleep } from "node:timers/promises";
import type { LinkProxy } from "@coterie/bench";
import type { System } from "./systems.ts";

/** Resolves with figures by their units. */
export type Trial = (system: System, proxy: LinkProxy) => Promise<Record<string, number>>;

const roundTripMs = 20;
const timeoutMs = 10_000;
/** How long a trial waits for a recovery or a new leader. After that, the figure is infinite. */
const patienceMs = 45_000;
const never = Number.POSITIVE_INFINITY;

const succeeds = (call: Promise<unknown>): Promise<boolean> =>
  call.then(
    () => true,
    () => false,
  );

/** The percentage of a link that the growth of a count of bytes takes. */
async function shareOf(megabits: number, forMs: number, bytes: () => number): Promise<number> {
  const [before, began] = [bytes(), performance.now()];
  await sleep(forMs);
  return (100 * (bytes() - before)) / (125 * megabits * (performance.now() - began));
}

/** 64 callers write values of 100 KB under a lock. */
export function importAt(megabits: number): Trial {
  return async (system, proxy) => {
    const [hasLock, terms] = [await system.lock(), await system.terms()];
    await proxy.shape({ megabits, roundTripMs });
    let [bytes, isOver] = [0, false];
    const call = async (key: string): Promise<void> => {
      while (!isOver)
        if (await succeeds(system.put(key, 100_000, timeoutMs))) bytes += 100_000;
        else await sleep(500);
    };
    for (let i = 0; i < 64; i++) void call(`product/${i}`);
    const share = await shareOf(megabits, 22_000, () => bytes);
    isOver = true;
    return {
      "% of the link": share,
      elections: (await system.terms()) - terms,
      "lost locks": (await hasLock()) ? 0 : 1,
    };
  };
}

export const largeWrite: Trial = async (system, proxy) => {
  const terms = await system.terms();
  await proxy.shape({ megabits: 2, roundTripMs });
  const began = performance.now();
  const seconds = (await succeeds(system.put("large", 900_000, patienceMs)))
    ? (performance.now() - began) / 1_000
    : never;
  await sleep(1_000);
  return { seconds, elections: (await system.terms()) - terms };
};

/** Five times the capacity for 20 s, and then 40 % of it. A caller tries a write three times. */
export const burst: Trial = async (system, proxy) => {
  const [megabits, valueBytes] = [4, 20_000];
  await proxy.shape({ megabits, roundTripMs });
  let [bytes, isOver] = [0, false];
  const writes: { readonly began: number; isFast: boolean }[] = [];
  const write = async (): Promise<void> => {
    const own = { began: performance.now(), isFast: false };
    const key = `key/${writes.push(own) % 100}`;
    for (let tries = 0; tries < 3 && !isOver; tries++)
      if (await succeeds(system.put(key, valueBytes, timeoutMs))) {
        bytes += valueBytes;
        own.isFast = performance.now() - own.began < 1_000;
        return;
      }
  };
  const offer = async (share: number, forMs: number, isDone = (): boolean => false): Promise<void> => {
    const everyMs = valueBytes / (125 * megabits * share);
    const began = performance.now();
    for (let at = began; performance.now() < began + forMs && !isDone(); at += everyMs) {
      if (at > performance.now()) await sleep(at - performance.now());
      void write();
    }
  };
  // Until the first calls time out, even a system without any defence uses its links well.
  const share = sleep(timeoutMs).then(() => shareOf(megabits, 10_000, () => bytes));
  await offer(5, 20_000);
  const endedAt = performance.now();
  writes.length = 0;
  /** The first of 30 fast writes in a row. */
  const normal = () =>
    writes.find((_, i) => writes.slice(i, i + 30).filter((one) => one.isFast).length === 30);
  await offer(0.4, patienceMs, () => normal() !== undefined);
  isOver = true;
  return {
    "% of the link": await share,
    "seconds until normal": ((normal()?.began ?? never) - endedAt) / 1_000,
  };
};

export const clientBurst: Trial = async (system, proxy) =>
  burst({ ...system, put: await system.clientOfFollower() }, proxy);

export const slowLeader: Trial = async (system, proxy) => {
  await proxy.shape({ roundTripMs: 800 }, system.firstLeader);
  for (const began = performance.now(); performance.now() - began < patienceMs; await sleep(200)) {
    void succeeds(system.put("key", 100, timeoutMs));
    if (await system.hasNewLeader()) return { "seconds until replaced": (performance.now() - began) / 1_000 };
  }
  return { "seconds until replaced": never };
};
