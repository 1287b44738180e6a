import type { Host, NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import type { Invariant, Workload } from "@coterie/simulation";
import { values } from "@coterie/state-machine";
import { type Body, bodyOf } from "../src/core/body.ts";
import { Machine } from "../src/core/machine.ts";
import type { OtherCluster, Queue, Queues } from "../src/index.ts";
import { openQueues } from "../src/node/queues.ts";

/** All clusters put messages there, and only tokyo consumes them. */
const name = "work@tokyo";

export interface Member {
  readonly cluster: string;
  readonly host: Host;
  readonly machine: Machine;
  readonly queues: Queues;
  /** What was confirmed here, and what was taken, each with its number in tokyo. */
  readonly confirmed: string[];
  readonly taken: (readonly [value: string, id: number])[];
  queue: Queue<string> | undefined;
}

/** Three nodes are paris, one is berlin, through which paris reaches tokyo, the last one. */
function placeOf(id: NodeId, nodes: readonly NodeId[]) {
  const [berlin, tokyo] = nodes.slice(-2) as [NodeId, NodeId];
  const clusters: Record<string, OtherCluster | string> = { tokyo: { nodes: [tokyo] } };
  if (id === tokyo) return { cluster: "tokyo", voters: [tokyo], clusters: {} };
  if (id === berlin) return { cluster: "berlin", voters: [berlin], clusters };
  const ways = { berlin: { nodes: [berlin] }, tokyo: "berlin" };
  return { cluster: "paris", voters: nodes.slice(0, -2), clusters: ways };
}

const small = { snapshotEntries: 50, trailingEntries: 10, messageBytesMax: 1_000 } as const;

export async function startMember(host: Host, nodes: readonly NodeId[]): Promise<Member> {
  const machine = new Machine();
  const place = placeOf(host.id, nodes);
  const log = (on: Host, options: Parameters<typeof createRaft>[1]) =>
    createRaft(on, { ...options, ...small });
  const queues = await openQueues(host, { log: log as never, ...place, leaseMs: 3_000 }, machine);
  const { cluster } = place;
  const member: Member = { cluster, host, machine, queues, confirmed: [], taken: [], queue: undefined };
  void begin(member);
  return member;
}

async function begin(member: Member): Promise<void> {
  const { queues, host, cluster, taken } = member;
  while (member.queue === undefined) {
    member.queue = await queues.open<string>(name).catch(() => undefined);
    await new Promise<void>((resolve) => host.clock.wake(host.clock.now() + 100, resolve));
  }
  if (cluster === "tokyo")
    member.queue.notify(({ body, id }) => void taken.push([body, id]), { concurrency: 4 });
}

class NotOpenError extends Error {
  readonly mayCommit = false;
}

export const workload: Workload<Member, string> = {
  draw: (_, { index }) => `value ${index}`,
  async perform(member, call, wait) {
    // The simulator may repeat a call in another cluster, where its id is unknown. That makes another message.
    const value = `${call} of ${member.cluster}`;
    if (member.queue === undefined) throw new NotOpenError("The queue is not open yet.");
    const options = { ...wait, timeoutMs: wait.timeoutMs! / 2, id: value };
    await member.queue.put(value, options).catch((error) => {
      if (error.mayCommit !== true) throw error;
      return member.queue!.put(value, options);
    });
    member.confirmed.push(value);
  },
  hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  probe: "probe",
};

const bodies = values<string>();

/** What was put anywhere comes to tokyo once; until it was taken, one of the clusters has it. */
class Model {
  readonly #members: Map<Member, { confirmed: number; taken: number; digest: string }> = new Map();
  readonly #latest: Map<NodeId, Member> = new Map();
  /** What was confirmed and not taken yet, as it stands in queues. */
  readonly #missing: Map<string, Body> = new Map();
  readonly #taken: Map<string, number> = new Map();

  /** Answers what is wrong. */
  look(member: Member): string | undefined {
    if (!this.#members.has(member)) this.#members.set(member, { confirmed: 0, taken: 0, digest: "" });
    this.#latest.set(member.host.id, member);
    for (const [{ confirmed, taken }, known] of this.#members) {
      for (; known.taken < taken.length; known.taken++) {
        const [value, id] = taken[known.taken]!;
        const other = this.#taken.get(value) ?? id;
        if (other !== id) return `${value} has come twice, as ${other} and ${id}`;
        this.#taken.set(value, id);
        this.#missing.delete(value);
      }
      for (; known.confirmed < confirmed.length; known.confirmed++) {
        const value = confirmed[known.confirmed]!;
        if (!this.#taken.has(value)) this.#missing.set(value, bodyOf(bodies.encode(value)));
      }
    }
    const known = this.#members.get(member)!;
    const digest = member.machine.digest();
    if (digest === known.digest) return undefined;
    known.digest = digest;
    return this.#lost();
  }

  readonly #furthest: Map<string, number> = new Map();

  /** A member that has started again learns bit by bit what it had: only those count that know of every message. */
  #lost(): string | undefined {
    const members = [...this.#latest.values()];
    // Earlier processes count too: one that crashes within an event may confirm a message without being looked at again.
    for (const { cluster, machine } of this.#members.keys())
      this.#furthest.set(cluster, Math.max(this.#furthest.get(cluster) ?? 0, machine.state.lastId));
    const there = new Set<Body>();
    const counted = new Set<string>();
    for (const { cluster, machine } of members) {
      if (machine.state.lastId < this.#furthest.get(cluster)!) continue;
      counted.add(cluster);
      for (const { body } of machine.state.messages.values()) there.add(body);
    }
    if (counted.size < 3) return undefined;
    for (const [value, body] of this.#missing) if (!there.has(body)) return `${value} is lost`;
    return undefined;
  }
}

export function invariants(): Invariant<Member>[] {
  const model = new Model();
  return [
    {
      name: "what was confirmed in one cluster comes to another once",
      check: (member) => model.look(member),
    },
  ];
}
