import { type Command, Registers } from "@coterie/log-engine/contract";
import type { Host, Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ConsensusGroups, ConsensusGroupsOptions } from "@coterie/replication/internal";
import { type Invariant, type RegisterCall, registers, type Suite } from "@coterie/simulation";
import { compactRegister, watchCompactions } from "../test/support/register-compaction.ts";
import type { RegistersMember as Member } from "./calls.ts";
import { leaderInvariants } from "./invariants.ts";
import type { Inspectable } from "./watch.ts";

/** The function under test: `createRaftGroups` or `createPaxosGroups`. */
export type CreateGroups = (host: Host, options: ConsensusGroupsOptions) => Promise<ConsensusGroups>;

/** Closes a group's member and opens it again in the same process. */
interface ReopenCall {
  readonly op: "reopen";
  readonly group: string;
}

/** Compacts the host's register. */
interface CompactCall {
  readonly op: "compact";
  readonly batch: number;
}

export type GroupsCall = RegisterCall | ReopenCall | CompactCall;

/** Each of the first three groups has one register. The last group is never used. */
const names = ["k1", "k2", "k3", "idle"];

/** On average, one of this many calls closes a group and opens it again. */
const reopenEvery = 20;
/** Of those calls, one in this many compacts the register instead. */
const compactEvery = 8;

/** Several groups on one host. */
export class GroupsNode {
  readonly host: Host;
  readonly groups: ConsensusGroups;
  readonly members: Map<string, Member> = new Map();
  /** Includes members that are being closed, because they still vote until they have transferred the leadership. */
  readonly seen: Map<string, Member> = new Map();
  readonly #voters: readonly NodeId[];

  private constructor(host: Host, groups: ConsensusGroups, voters: readonly NodeId[]) {
    this.host = host;
    this.groups = groups;
    this.#voters = voters;
  }

  static async start(create: CreateGroups, host: Host, voters: readonly NodeId[]): Promise<GroupsNode> {
    watchCompactions(host);
    const groups = await create(host, {
      electionTimeoutMs: 500,
      heartbeatIntervalMs: 50,
      quiesceAfterMs: 150,
      // Small, so that records are moved within the journal all the time.
      commandBytesMax: 1_024,
      journalSegmentBytes: 16_384,
      journalBytesMax: 30_000,
    });
    const node = new GroupsNode(host, groups, voters);
    // The node is visible before its groups are open, so that the invariants see everything that the groups do.
    for (const group of names) node.open(group).catch((error: Error) => host.fail(error));
    return node;
  }

  async open(group: string): Promise<void> {
    const member = await this.groups.open<Command, boolean, string, number | null>(group, {
      voters: this.#voters,
      stateMachine: new Registers(),
      snapshotEntries: 40,
      trailingEntries: 10,
      messageBytesMax: 1_000,
      inFlightMessagesMax: 4,
    });
    this.members.set(group, member);
    this.seen.set(group, member);
  }

  /** Does nothing while the group is already being reopened. */
  async reopen(group: string): Promise<void> {
    if (!this.members.delete(group)) return;
    await this.groups.close(group);
    this.seen.delete(group);
    await this.open(group);
  }

  member(group: string): Member {
    const member = this.members.get(group);
    if (member === undefined) throw new Closed();
    return member;
  }
}

class Closed extends Error {
  readonly mayCommit = false;
}

/** The peers whose processes a node's host considers failed. */
function lostBy({ groups }: GroupsNode): NodeId[] {
  return groups.status().peers.flatMap(({ id, isAlive }) => (isAlive ? [] : [id]));
}

/** Finds members that rest although their leader is lost, and leaders that rest although a live member lacks entries. */
function rightlyQuiet(node: GroupsNode, id: NodeId): string | undefined {
  for (const [group, member] of node.members) {
    const { isQuiet, role, leader, members, log, matchIndex } = member.inspect();
    if (!isQuiet) continue;
    const lost = lostBy(node);
    if (leader !== null && lost.includes(leader))
      return `${id} rests in ${group} for ${leader}, which is gone`;
    const behind = members.all.find(
      (peer) => peer !== id && !lost.includes(peer) && matchIndex(peer) < log.lastIndex,
    );
    if (role === "leader" && behind !== undefined)
      return `${id} rests as leader of ${group} though ${behind} lacks entries`;
  }
  return undefined;
}

/** Applies the invariants of a single group to every group. */
function groupInvariants(): readonly Invariant<GroupsNode>[] {
  return [
    { name: "quiescence: only members that are not needed are quiet", check: rightlyQuiet },
    ...eachGroup(),
  ];
}

function eachGroup(): readonly Invariant<GroupsNode>[] {
  return names.flatMap((group) =>
    leaderInvariants().map(
      ({ name, check }: Invariant<Inspectable>): Invariant<GroupsNode> => ({
        name: `${group}: ${name}`,
        check(node, ...rest) {
          const member = node.seen.get(group);
          return member && check(member, ...rest);
        },
      }),
    ),
  );
}

const calls = registers<GroupsNode>({
  get: (node, key, wait) => node.member(key).read(key, wait),
  put: (node, key, value, wait) => node.member(key).propose(padded({ key, value }), wait),
  cas: (node, key, from, value, wait) => node.member(key).propose(padded({ key, value, from }), wait),
  hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
});

/** Makes a command larger, so that the journal grows faster. */
function padded(command: Command): Command {
  return { ...command, padding: "-".repeat(600) } as Command;
}

/** Groups that share a host, go quiet, wake up and move records within the shared journal, under all faults. */
export function groupsSuite(name: string, create: CreateGroups): Suite<GroupsNode, GroupsCall> {
  return {
    name: `${name}-groups`,
    nodes: [3, 5],
    hints: true,
    node: (host, voters) => GroupsNode.start(create, host, voters),
    // A group's leader may have slow links. A follower that lacks many entries then receives only four entries per round trip,
    // and a round trip may take seven seconds.
    livenessMs: 120_000,
    invariants: groupInvariants,
    workload: {
      ...calls,
      draw: (random, about) =>
        random.between(1, reopenEvery) === 1 ? drawUpkeep(random) : calls.draw(random, about),
      perform(node, call, wait) {
        if (call.op === "compact") return compactRegister(node.host, call.batch);
        return call.op === "reopen" ? node.reopen(call.group) : calls.perform(node, call, wait);
      },
      judge: (history) =>
        calls.judge?.(
          history.filter(({ input }) => input.op !== "reopen" && input.op !== "compact") as never,
        ),
    },
    converged: (nodes) =>
      names.every((group) => agree(nodes, group)) &&
      nodes.every(areLed) &&
      nodes.every((node) => rests(node, nodes)),
  };
}

function drawUpkeep(random: Random): ReopenCall | CompactCall {
  const drawn = random.between(0, names.length * compactEvery - 1);
  if (drawn % compactEvery === 0) return { op: "compact", batch: drawn };
  return { op: "reopen", group: names[Math.floor(drawn / compactEvery)]! };
}

function agree(nodes: readonly GroupsNode[], group: string): boolean {
  const applied = nodes.map(({ members }) => members.get(group)?.status().appliedIndex);
  return applied[0] !== undefined && applied[0] > 0 && new Set(applied).size === 1;
}

/** Whether every group has a leader whose process is alive. */
function areLed(node: GroupsNode): boolean {
  const lost = lostBy(node);
  return [...node.members.values()].every((member) => {
    const { leader } = member.status();
    return leader !== null && !lost.includes(leader);
  });
}

/** Whether all groups are quiet. With faulty links, lagging members may keep their groups awake. */
function rests({ groups }: GroupsNode, healed: readonly GroupsNode[]): boolean {
  const ids = healed.flatMap(({ members }) => [...members.values()].map((member) => member.status().id));
  const { open, quiet, peers } = groups.status();
  if (peers.some(({ id, isAlive }) => isAlive && !ids.includes(id))) return true;
  return open === names.length && quiet === open;
}
