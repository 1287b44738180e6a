// The counters that the drills of Raft and Paxos replicate.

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
