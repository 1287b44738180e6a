// One process of the bench: a member of the group, with as many clients as it is told.

import { setTimeout as sleep } from "node:timers/promises";
import { type Figures, load } from "@coterie/bench";
import { createHost, type NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createCoordination } from "../src/index.ts";

export interface Start {
  readonly id: NodeId;
  readonly directory: string;
  readonly peers: Readonly<Record<NodeId, string>>;
}

export type Order =
  /** Uncontended locks, one contended lock, reads and writes of a file that all members cache, other writes. */
  | {
      readonly kind: "lock" | "hand-over" | "cached-read" | "cached-write" | "write";
      readonly clients: number;
      readonly durationMs: number;
    }
  /** Keeps so many sessions alive, as so many nodes would. */
  | { readonly kind: "sessions"; readonly clients: number; readonly durationMs: number }
  /** Takes one lock, however long that takes. */
  | { readonly kind: "once" }
  | { readonly kind: "usage" };

/** What a member has used since it began. */
export interface Usage {
  readonly isLeader: boolean;
  readonly processorMs: number;
  readonly bytesSent: number;
}

const { id, directory, peers }: Start = JSON.parse(process.argv[2]!);
const host = await createHost({ id, listen: peers[id]!, directory, peers });
const coordination = await createCoordination(host, { log: createRaft, voters: Object.keys(peers) });
const content = "x".repeat(100);
await coordination.files.write("/cached/file", content, { timeoutMs: 60_000 });
const cache = coordination.files.cache("/cached");
while (!cache.isCurrent) await sleep(10);

const acts = {
  lock: (n: number) => coordination.withLock(`${id}-${n}`, () => {}),
  "hand-over": () => coordination.withLock("shared", () => {}),
  "cached-read": () => cache.read("/cached/file"),
  "cached-write": () => coordination.files.write("/cached/file", content),
  write: () => coordination.files.write("/file", content),
};

const leaseMs = 10_000;
/** As the nodes themselves do it. */
const renewalsInLease = 3;
const sliceMs = 20;

async function keepSessions(count: number, durationMs: number): Promise<void> {
  const { log } = coordination;
  const opened = await Promise.all(
    Array.from({ length: count }, () => log.propose({ type: "open", client: "bench", ttlMs: leaseMs })),
  );
  const sessions = opened.map((result) => (result as { session: number }).session);
  const renewals: Promise<unknown>[] = [];
  const begun = performance.now();
  process.send!("kept");
  for (let next = 0; performance.now() - begun < durationMs; await sleep(sliceMs)) {
    const due = ((performance.now() - begun) * count * renewalsInLease) / leaseMs;
    for (; next < due; next++)
      renewals.push(log.propose({ type: "keep-alive", session: sessions[next % count]!, live: [], upTo: 0 }));
  }
  const lost = (await Promise.all(renewals)).filter((result) => "refused" in (result as object)).length;
  process.send!(lost);
  await Promise.all(sessions.map((session) => log.propose({ type: "close", session })));
}

process.on("message", async (order: Order) => {
  if (order.kind === "usage") {
    const { user, system } = process.cpuUsage();
    const usage: Usage = {
      isLeader: coordination.log.status().leader === id,
      processorMs: (user + system) / 1_000,
      bytesSent: host.transport.metrics().bytesSent!,
    };
    process.send!(usage);
  } else if (order.kind === "once") {
    await coordination.withLock("once", () => {}, { timeoutMs: Number.POSITIVE_INFINITY });
    process.send!("done");
  } else if (order.kind === "sessions") await keepSessions(order.clients, order.durationMs);
  else {
    const figures: Figures = await load(order.clients, order.durationMs, acts[order.kind]);
    process.send!(figures);
  }
});
process.on("disconnect", () => process.exit(0));
process.send!("ready");
