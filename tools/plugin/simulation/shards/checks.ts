// What must hold once the faults have ended.
import { placeReplicas } from "@coterie/hashing";
import type { NodeId } from "@coterie/host";
import { shardsOf } from "@coterie/state-machine/internal";
import type { Command } from "./accounts.ts";
import type { Cluster, ShardNode } from "./cluster.ts";
import type { ShardRecord } from "./shard-record.ts";

/** Why the replicas are not where the members, their zones and `replicas` put them, or undefined. */
export function whyMisplaced(
  { stage, ids, machines, shards }: Cluster,
  replicas: number,
): string | undefined {
  const places = placeReplicas(
    shards.map(({ name }) => name),
    ids.map((id) => ({ id, zone: machines.get(id)!.zone })),
    replicas,
  );
  for (const { name, number, voters, members } of shards) {
    const planned = places[number]!.toSorted().join();
    const holds = (id: NodeId): boolean => stage.world.node(id)?.logs?.stored.includes(name) === true;
    const holders = stage.world.ids.filter(holds).sort().join();
    if (voters.toSorted().join() !== planned || members!.learners.length > 0)
      return `${name} has ${voters} / ${members?.learners}, not ${planned}`;
    if (holders !== planned) return `${name} is stored on ${holders}, not on ${planned}`;
  }
  return undefined;
}

export function whyNotOneRun({ stage: { world }, shards }: Cluster): string | undefined {
  for (const { name, number } of shards) {
    const running = world.ids.filter((id) => world.node(id)?.runs.has(number));
    if (running.length !== 1) return `the work of ${name} runs on [${running}]`;
  }
  return undefined;
}

/** The transactions that any shard has prepared. */
export async function preparedOn({ bank }: Required<ShardNode>): Promise<string[]> {
  const lists = await Promise.all(shardsOf(bank.ledger).map((shard) => shard.read({ op: "prepared" })));
  return (lists.flat() as { transaction: string }[]).map(({ transaction }) => transaction);
}

/** Compares `stack.status()` with a cluster at rest, in which the nodes in `down` have just stopped. */
export async function checkStatus(
  { stage, ids, shards }: Cluster,
  { stack }: Required<ShardNode>,
  down: readonly NodeId[],
): Promise<void> {
  const { nodes, groups } = await stack.status();
  const expect = (what: string, found: unknown, wanted: unknown): void => {
    const [one, other] = [JSON.stringify(found), JSON.stringify(wanted)];
    if (one !== other) stage.violate("status", `${what}: ${one}, not ${other}`);
  };
  expect(
    "the nodes",
    nodes.map(({ id, state, answers }) => `${id} ${state} ${answers}`).sort(),
    ids.map((id) => `${id} member ${!down.includes(id)}`).sort(),
  );
  for (const { name, number, voters } of shards) {
    const { members, leader, movingTo } = groups.find((group) => group.name === name)!;
    const answering = voters.filter((id) => !down.includes(id));
    const stateOf = (id: NodeId): string => `${id} ${down.includes(id) ? "unknown" : "voter"}`;
    const states = members.map(({ id, state }) => `${id} ${state}`);
    expect(`the members of ${name}`, states, answering.length > 0 ? voters.map(stateOf).sort() : []);
    expect(`the move of ${name}`, movingTo, undefined);
    if (down.length > 0) continue;
    const leads = (id: NodeId): boolean =>
      stage.world.node(id)!.replicas.get(number)!.log.status().role === "leader";
    expect(`the leader of ${name}`, leader, voters.find(leads));
    expect(`the lags in ${name}`, [...new Set(members.map(({ lag }) => lag))], [0]);
  }
}

/** Compares `readLog` with the member's log in memory, and with the changes that the shard has applied. */
export async function checkLog(cluster: Cluster, node: ShardNode, shard: ShardRecord): Promise<void> {
  const { host, replicas } = node;
  const { log } = replicas.get(shard.number)!;
  const records = await Array.fromAsync(cluster.protocol.readLog<Command>(host.disk, { group: shard.name }));
  const violate = (text: string): void =>
    cluster.stage.violate("readLog", `${shard.name} on ${host.id} ${text}`);
  const own = log.inspect().log;
  const last = records.at(-1)?.index;
  if (last !== own.lastIndex) violate(`ends at ${last}, not at ${own.lastIndex}`);
  const changes = Map.groupBy(shard.history, ({ index }) => index);
  for (const record of records) {
    const { index, term, kind } = record;
    if (index > own.base.index && term !== own.term(index)) violate(`has term ${term} at ${index}`);
    if (kind === "undecodable") violate(`cannot be decoded at ${index}`);
    const [change] = changes.get(index) ?? [];
    if (change === undefined || kind === "compacted") continue;
    const entry = record.kind === "service" ? record : undefined;
    const isRight = entry?.op === "apply" ? entry.commands[0]!.id === change.id : entry?.op === "commit";
    if (!isRight) violate(`has ${JSON.stringify(record)} in the place of ${change.name}`);
  }
}

/** The messages of the next period, by their channel and type. */
export async function countMessages(
  { stage: { world } }: Cluster,
  period: () => Promise<void>,
): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  world.onStep(({ type, text }) => {
    if (type === "message") counts.set(text, (counts.get(text) ?? 0) + 1);
    return 0;
  });
  await period();
  world.onStep(undefined);
  return counts;
}

/** One line for each open replica, for the report of a cluster that is stuck. */
export function describeReplicas({ stage: { world }, shards }: Cluster): string {
  const linesOf = ({ name, number }: ShardRecord, id: NodeId): string[] => {
    const found = world.node(id)?.replicas.get(number)?.log.inspect();
    if (found === undefined) return [];
    const { role, term, commitIndex, log, members, obstacle = "" } = found;
    const listed = `${members.voters} / ${members.learners} from ${members.index}`;
    return [
      `${name} on ${id}: ${role} in ${term}, committed ${commitIndex} of ${log.lastIndex}, ${listed}. ${obstacle}`,
    ];
  };
  return shards.flatMap((shard) => world.ids.flatMap((id) => linesOf(shard, id))).join("\n");
}

/** Each node must lead its share of the shards, give or take one. */
export function whyLeadersAreUneven(cluster: Cluster): string | undefined {
  const { ids, shards } = cluster;
  const led = ids.map((id) => cluster.shardsLedBy(id));
  const share = shards.length / ids.length;
  return led.every((count) => Math.abs(count - share) <= 1) ? undefined : `${ids} lead ${led} of the shards`;
}

/** If the zones allow it, each shard must keep a majority without any one of them. */
export function whyZoneIsVital({ ids, machines, shards }: Cluster): string | undefined {
  const zonesOf = (nodes: readonly NodeId[]): NodeId[][] => [
    ...Map.groupBy(nodes, (id) => machines.get(id)!.zone ?? id).values(),
  ];
  for (const { name, voters } of shards) {
    const spare = (voters.length - 1) >> 1;
    const room = zonesOf(ids).reduce((sum, { length }) => sum + Math.min(length, spare), 0);
    const vital = zonesOf(voters).find(({ length }) => length > spare);
    if (vital && room >= voters.length)
      return `${name} has the voters ${voters}, of which ${vital} share a zone`;
  }
  return undefined;
}
