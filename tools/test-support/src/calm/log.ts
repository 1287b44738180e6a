// What the calm worlds of Raft, Paxos and Zab share.
import type { Change, Program } from "./program.ts";

type State = Record<string, number>;

interface Addition {
  readonly key: string;
  readonly by: number;
}

export interface Log extends AsyncDisposable {
  propose(command: Addition): Promise<unknown>;
  read(key: string): Promise<unknown>;
  barrier(): Promise<unknown>;
  addVoter(id: string): Promise<unknown>;
  remove(id: string): Promise<unknown>;
  status(): { readonly role: string };
}

/** The argument of `stateMachine`. Counters show both lost and repeated commands. */
export const counting = {
  initial: {} as State,
  apply: (state: State, { key, by }: Addition): number => (state[key] = (state[key] ?? 0) + by),
  query: (state: State, key: string): number => state[key] ?? 0,
};

/** The argument of the workload `counters`. */
export const access = {
  add: (log: Log, key: string, by: number): Promise<unknown> => log.propose({ key, by }),
  read: (log: Log, key: string): Promise<unknown> => log.read(key),
};

/** Only the first start names the voters. */
export const votersAt = ({ kind, members }: Change): readonly string[] => (kind === "start" ? members : []);

const isLeader = (log: Log | undefined): boolean => log?.status().role === "leader";

export const procedures: Omit<Program<never, Log, unknown>, "name" | "open" | "workload"> = {
  isLeader,
  close: (log) => log[Symbol.asyncDispose](),
  add: (log, ids) => Promise.all(ids.map((id) => log.addVoter(id))),
  async remove(world, id) {
    const leader = (): string | undefined => world.ids.find((one) => isLeader(world.node(one)));
    if (!(await world.until(() => leader() !== undefined, 10_000))) throw new Error("There is no leader.");
    // A new leader refuses changes until it has committed an entry.
    await world.call(leader()!, (log) => log.barrier().then(() => log.remove(id)));
  },
};
