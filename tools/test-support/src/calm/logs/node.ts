// A host of a log's calm world: a member of one or many groups, or their follower.
import type { Change } from "../program.ts";
import type { Options, Use } from "../use.ts";

export const follower = "follower";

export interface Command {
  readonly id: number;
  readonly padding: string;
  readonly isUrgent: boolean;
}

export interface Session {
  readonly sequence: number;
  propose(command: Command, wait: object): Promise<unknown>;
  retry(sequence: number, command: Command, wait: object): Promise<unknown>;
}

/** A follower has only the first three methods. */
export interface Log extends AsyncDisposable {
  propose(command: Command, options: object): Promise<unknown>;
  read(query: "count" | "list", options: object): Promise<unknown>;
  metrics(): Readonly<Record<string, number>>;
  openSession(): Promise<Session>;
  addVoter(id: string): Promise<unknown>;
  removeVoter(id: string): Promise<unknown>;
  status(): { readonly role: string };
}

export interface Host {
  readonly id: string;
  readonly transport: { metrics?(): Readonly<Record<string, number>> };
}

/** The product's functions. This project cannot import them, because their packages depend on it. */
export interface Product {
  create(host: Host, options: object): Promise<object>;
  createGroups(
    host: Host,
  ): Promise<AsyncDisposable & { open(group: string, options: object): Promise<object> }>;
  openFollowed(host: Host, open: unknown, options: object): Promise<{ log: object; followers: Followers }>;
  followLog(host: Host, options: object): object;
  stateMachine(definition: object): unknown;
  json(): Codec;
}

interface Followers extends Disposable {
  drain?(): Promise<void>;
}

interface Codec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

export interface Node {
  readonly host: Host;
  /** One for each group. */
  readonly logs: readonly Log[];
  readonly sessions: Map<Log, Promise<Session>>;
  close(): Promise<unknown>;
}

export const groupsOf = ({ traits }: Use): number => (traits?.groups as number | undefined) ?? 1;

export const restoreFailure = "The list cannot be restored yet.";

interface State {
  ids: number[];
}

/** The state lists the applied commands. A command's result is its place in the list, from 1. */
const listing = {
  apply: (state: State, { id }: Command): number => state.ids.push(id),
  query: ({ ids }: State, query: string): unknown => (query === "list" ? [...ids] : ids.length),
  urgencyOf: ({ isUrgent }: Command) => (isUrgent ? "first" : undefined),
};

/** The same as a class. Without `restoresInPieces`, its snapshot arrives as a single chunk. */
class Listing {
  readonly commands: Codec;
  readonly results: Codec;
  readonly urgencyOf = listing.urgencyOf;
  #state: State = { ids: [] };
  #failures: number;

  constructor(codec: Codec, failures: number) {
    this.commands = this.results = codec;
    this.#failures = failures;
  }

  apply(command: Command): number {
    return listing.apply(this.#state, command);
  }

  query(query: string): unknown {
    return listing.query(this.#state, query);
  }

  snapshot(): Uint8Array[] {
    return [this.results.encode(this.#state)];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#failures-- > 0) throw new Error(restoreFailure);
    for await (const chunk of chunks) this.#state = this.results.decode(chunk) as State;
  }
}

function machineOf(product: Product, { id }: Host, { traits = {} }: Use): unknown {
  if (traits.machine === "class" || traits.machine === "failing class")
    return new Listing(product.json(), id === follower && traits.machine === "failing class" ? 1 : 0);
  const apply = traits.machine
    ? async (state: State, one: Command) => listing.apply(state, one)
    : listing.apply;
  return product.stateMachine({ ...listing, initial: { ids: [] }, apply });
}

/** `founders` has the first voters of each host and group, until that member has applied an entry. */
export async function openNode(
  product: Product,
  host: Host,
  change: Change,
  use: Use,
  founders: Map<string, readonly string[]>,
): Promise<Node> {
  const { traits = {} } = use;
  const named = Array.from({ length: groupsOf(use) }, (_, i) => ({
    group: `list-${i}`,
    stateMachine: machineOf(product, host, use),
  }));
  const closeAll = (logs: readonly Log[]) => Promise.all(logs.map((log) => log[Symbol.asyncDispose]()));
  if (host.id === follower) {
    const logs = named.map((one) => product.followLog(host, { ...one, members: change.members }) as Log);
    return { host, logs, sessions: new Map(), close: () => closeAll(logs) };
  }
  const groups = traits.groups ? await product.createGroups(host) : undefined;
  const open = (_: Host, { group, ...options }: Options): Promise<object> =>
    groups ? groups.open(group as string, options) : product.create(host, { group, ...options });
  const served: Followers[] = [];
  const logs = await Promise.all(
    named.map(async (one, i) => {
      if (change.kind === "start") founders.set(`${host.id}/${i}`, change.members);
      const voters = founders.get(`${host.id}/${i}`) ?? [];
      const priorities = traits.priorities && voters.length > 0 && { [voters[i % voters.length]!]: 1 };
      const options = { ...use.options, ...one, voters, ...(priorities ? { priorities } : {}) };
      if (!traits.follower) return (await open(host, options)) as Log;
      const { log, followers } = await product.openFollowed(host, open, options);
      served.push(followers);
      return log as Log;
    }),
  );
  const close = async (): Promise<unknown> => {
    for (const [i, log] of logs.entries())
      if (log.metrics().applied_index! > 0) founders.delete(`${host.id}/${i}`);
    await Promise.all(served.map((followers) => followers.drain?.()));
    for (const followers of served) followers[Symbol.dispose]();
    return groups ? groups[Symbol.asyncDispose]() : closeAll(logs);
  };
  return { host, logs, sessions: new Map(), close };
}
