import type { Clock, NodeId, Wait } from "@coterie/host";
import { faultKinds, type Invariant, type Suite } from "@coterie/simulation";
import { createMutex, type Mutex, type MutexOptions } from "../src/index.ts";

/** A participant, and whether it holds the lock. */
export interface Member {
  readonly mutex: Mutex;
  readonly clock: Clock;
  isInside: boolean;
}

/** How long a caller holds the lock, in milliseconds. */
type Call = number;

const sleep = (clock: Clock, ms: number): Promise<void> =>
  new Promise((resolve) => void clock.wake(clock.now() + ms, resolve));

async function work(member: Member, ms: Call, wait: Wait): Promise<void> {
  using _ = await member.mutex.acquire(wait);
  member.isInside = true;
  await sleep(member.clock, ms);
  member.isInside = false;
}

/** At most one node holds the lock. A node that has crashed is checked again when it is back. */
export function exclusion(): Invariant<Member> {
  const members = new Map<NodeId, Member>();
  return {
    name: "one at a time",
    check: (member, id) => {
      members.set(id, member);
      const inside = [...members].filter(([, { isInside }]) => isInside).map(([name]) => name);
      return inside.length > 1 ? `${inside.join(" and ")} are both inside` : undefined;
    },
  };
}

/** All kinds of faults. Both algorithms need a reply of every node they ask, so all nodes must be up again to make progress. */
export const suite: Suite<Member, Call> = {
  name: "mutex",
  nodes: [1, 2, 3, 5, 9],
  settings: { algorithm: ["ricart-agrawala", "maekawa"] },
  node: async (host, nodes, { algorithm }) => {
    const options = { nodes, algorithm, lostAfterMs: 20_000 } as MutexOptions;
    return { mutex: await createMutex(host, options), clock: host.clock, isInside: false };
  },
  workload: { draw: (random) => random.between(0, 50), perform: work, probe: 1 },
  faults: faultKinds.filter((kind) => kind !== "rot"),
  heals: "all",
  healsLostDisks: () => true,
  isChief: ({ isInside }) => isInside,
  invariants: () => [exclusion()],
};
