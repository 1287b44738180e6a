import { randomBytes } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, LineProcess, median, quantile } from "@coterie/bench";
import type { Protocol, Received } from "./member.ts";

type Figures = Readonly<Record<keyof typeof rows, number>>;

const size = 10;
/** Messages per second, of all senders together. */
const totalRate = 200;
const settleMs = 3_000;
const measureMs = 6_000;
/** A message is missing if it has not arrived this long after the last `tell`. */
const drainMsMax = 3_000;

const rows = {
  median: ["median delay", "ms"],
  p99: ["99th percentile of the delay", "ms"],
  copies: ["copies that a node gets of a message", "copies"],
  missing: [`deliveries missing after ${drainMsMax / 1_000} s`, "deliveries"],
} as const;

const sum = (figures: readonly number[]): number => figures.reduce((total, one) => total + one, 0);

/**
 * Compares `createBroadcast` with `createFlooding` among processes on loopback, with default options and encrypted links.
 * The delay is the time from `tell` to the receiver. The command fails if a node misses a measured message.
 */
export async function broadcast(bench: Bench): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "coterie-bench-"));
  const command = [process.execPath, ...process.execArgv, join(import.meta.dirname, "member.ts")];
  const members = Array.from({ length: size }, () => new LineProcess(command));
  try {
    await connect(members, folder);
    for (const senders of [1, size]) {
      const ours = await measure(members, "broadcast", senders);
      const flooding = await measure(members, "flooding", senders);
      for (const key of Object.keys(rows) as (keyof Figures)[]) {
        const [what, unit] = rows[key];
        bench.report({
          case: `broadcast, ${senders} of ${size} nodes sending: ${what}`,
          unit,
          better: "lower",
          ours: ours[key],
          peers: { flooding: flooding[key] },
        });
      }
      if (ours.missing + flooding.missing > 0) process.exitCode = 1;
    }
  } finally {
    await Promise.all(members.map((member) => member[Symbol.asyncDispose]()));
    await rm(folder, { recursive: true, force: true });
  }
}

async function connect(members: readonly LineProcess[], folder: string): Promise<void> {
  const secret = randomBytes(32).toString("hex");
  const entries = members.map(async (member, i): Promise<[string, string]> => {
    const id = `n${i}`;
    return [id, await member.ask<string>({ do: "start", id, secret, directory: join(folder, id) })];
  });
  const addresses = Object.fromEntries(await Promise.all(entries));
  await Promise.all(members.map((member) => member.ask({ do: "connect", addresses })));
}

async function measure(
  members: readonly LineProcess[],
  protocol: Protocol,
  senders: number,
): Promise<Figures> {
  const askAll = <Reply>(what: string, fields?: (i: number) => object): Promise<Reply[]> =>
    Promise.all(members.map((member, i) => member.ask<Reply>({ do: what, ...fields?.(i) })));
  const tell = (durationMs: number, isMeasured: boolean): Promise<number[]> =>
    askAll("tell", (i) => ({ rate: i < senders ? totalRate / senders : 0, durationMs, isMeasured }));

  // Each case has its own channel, so that it does not inherit a tree.
  await askAll("open", () => ({ protocol, name: `${protocol}-${senders}` }));
  await tell(settleMs, false);
  const expected = sum(await tell(measureMs, true)) * (size - 1);
  const endMs = performance.now() + drainMsMax;
  do await sleep(200);
  while (sum(await askAll<number>("count")) < expected && performance.now() < endMs);
  const received = await askAll<Received>("received");
  await askAll("close");

  const delaysMs = received.flatMap((one) => one.delaysMs);
  return {
    median: median(delaysMs),
    p99: quantile(delaysMs, 0.99),
    copies: 1 + sum(received.map((one) => one.duplicates)) / sum(received.map((one) => one.messages)),
    missing: expected - delaysMs.length,
  };
}
