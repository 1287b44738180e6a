// The systems of each row. Three nodes meet replicated peers, and one node meets single servers.
import { BareGroup, type Standbys } from "@coterie/bench";
import { bullMq, coterie, coterieEtcd, dbos, etcd, pgBoss } from "./contenders.ts";
import type { Setup } from "./coterie.ts";
import type { Entrant, Run } from "./run.ts";

function nodes(run: Run, name: string, checkout: "ours" | "against", setup: Setup, size: 1 | 3): Entrant {
  return {
    name,
    key: `${checkout}, ${setup}, ${size}`,
    start: () => coterie(run[checkout]!, setup, size, !run.isQuick),
  };
}

export function ours(run: Run, size: 1 | 3): Entrant[] {
  return [nodes(run, "ours", "ours", "embedded", size), nodes(run, "client", "ours", "client", size)];
}

/** Three nodes of both checkouts. In a short run, the other checkout has only the setup `main`. */
export function threeNodes(run: Run, main?: "embedded" | "client"): Entrant[] {
  const names = { embedded: "against", client: "against, client" };
  const setups = (["embedded", "client"] as const).filter(
    (setup) => run.against && (!run.isShort || setup === main),
  );
  return [...ours(run, 3), ...setups.map((setup) => nodes(run, names[setup], "against", setup, 3))];
}

/** Embedded nodes with and without encryption, and the bare baseline. */
export function layers(run: Run): Entrant[] {
  return [
    nodes(run, "ours", "ours", "embedded", 3),
    nodes(run, "unencrypted", "ours", "unencrypted", 3),
    { name: "bare", key: "bare", start: () => BareGroup.start() },
  ];
}

export function etcdServers(run: Run): Entrant[] {
  const names = run.against && !run.isShort ? (["ours", "against"] as const) : (["ours"] as const);
  return names.map((name) => ({
    name,
    key: `${name}, etcd`,
    start: () => coterieEtcd(run.bench, run[name]!),
  }));
}

function peer(name: string, start: Entrant["start"]): Entrant {
  return { name, key: name, isPeer: true, start };
}

export function etcdPeer({ bench }: Run): Entrant {
  return peer("etcd", () => etcd(bench));
}

export function pgBossPeer({ bench }: Run, standbys: Standbys): Entrant {
  return peer(standbys > 0 ? "pg-boss, replicated" : "pg-boss", () => pgBoss(bench, standbys));
}

export function dbosPeer({ bench }: Run, standbys: Standbys): Entrant {
  return peer(standbys > 0 ? "DBOS, replicated" : "DBOS", () => dbos(bench, standbys));
}

export function bullMqPeers({ bench }: Run): Entrant[] {
  return [
    peer("BullMQ, synced", () => bullMq(bench, "always")),
    peer("BullMQ, default", () => bullMq(bench, "default")),
  ];
}
