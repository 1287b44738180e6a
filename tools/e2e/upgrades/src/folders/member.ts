// One member of a group that keeps a list of strings.
import { createHost, type Host } from "@coterie/host";
import { createPaxos } from "@coterie/paxos";
import { createRaft } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { createZab } from "@coterie/zab";

const protocols = { raft: createRaft, paxos: createPaxos, zab: createZab };
export type Protocol = keyof typeof protocols;

export interface Start {
  readonly protocol: Protocol;
  readonly id: string;
  readonly directory: string;
  /** This node's address, and those of its peers. */
  readonly addresses: Readonly<Record<string, string>>;
  readonly voters: readonly string[];
}

const openList = (host: Host, { protocol, voters }: Start) =>
  protocols[protocol](host, {
    group: "list",
    voters,
    // An empty folder must catch up from a snapshot.
    snapshotEntries: 64,
    trailingEntries: 8,
    stateMachine: stateMachine({
      initial: { items: [] as string[] },
      apply: (state, item: string) => state.items.push(item),
      query: (state) => state.items,
    }),
  });

let host: Host;
let member: Awaited<ReturnType<typeof openList>>;

export async function open(start: Start): Promise<void> {
  const { id, directory } = start;
  const { [id]: listen, ...peers } = start.addresses;
  host = await createHost({ id, listen: listen!, peers, directory });
  member = await openList(host, start);
}

export const append = (item: string, timeoutMs: number): Promise<number> =>
  member.propose(item, { timeoutMs });

export const read = (timeoutMs: number): Promise<string[]> => member.read(null, { timeoutMs });

export const addVoter = (id: string, address: string): Promise<void> =>
  member.addVoter(id, address, { timeoutMs: 60_000 });

export const status = (): ReturnType<typeof member.status> => member.status();

/** What a readiness probe asks: whether the member has caught up, and its vote counts. */
export async function isReady(): Promise<boolean> {
  try {
    await member.barrier({ timeoutMs: 1_000 });
  } catch {
    host.failed.throwIfAborted();
    return false;
  }
  const { id, voters, lostDiskSeenBy } = member.status();
  return voters.includes(id) && lostDiskSeenBy === undefined;
}

/** The error with which the node has stopped. */
export const failure = (): string | undefined => host.failed.reason && String(host.failed.reason);
