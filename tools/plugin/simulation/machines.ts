// The machines of one simulated cluster, the releases of its app, and the checks of what they do.
import { type Host, type NodeId, sleep, withHost } from "@coterie/host";
import { createRaft, type RaftHandle } from "@coterie/raft";
import { type Operation, type Stage, simulatedAddress } from "@coterie/simulation";
import { createStack, type Founders, type Part, type Stack } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { readAtomicFile } from "@coterie/storage";
import { createRpc } from "@coterie/transport";
import { withAddresses } from "./addresses.ts";

type Counter = RaftHandle<null, number, null, number>;

/** The parts that each release adds, with their groups. */
const releases: readonly Readonly<Record<string, readonly string[]>>[] = [
  { first: ["a"] },
  { second: ["b"] },
  { third: ["c", "d"] },
];
export const lastRelease: number = releases.length - 1;
/** The names of the groups and synods that a release lacks. */
export const namesAfter = (release: number): string[] =>
  releases
    .slice(release + 1)
    .flatMap((parts) => Object.values(parts).flatMap((names) => [`synod-${names[0]}`, ...names]));
export const founders: readonly NodeId[] = ["n1", "n2", "n3"];

/** Where the function of a release's newest part throws: once the nodes have agreed on its synod, or once its groups are open. */
export type Fault = "before its groups" | "after its groups";

export interface Machine {
  release: number;
  fault?: Fault | undefined;
  founds: boolean;
  /** Set if its `addresses` name the present machines. Otherwise they name the founders. */
  listsAll?: boolean;
  /** A replaced folder gets a new object. */
  folder: object;
  /** So does a restored one. */
  life: object;
  /** Set once it has left its first address. */
  address?: string;
  /** Set once a removal has succeeded. */
  isRemoved?: boolean;
}

/** A process. It has no stack while its machine is unused, after a failed start, or after it has learned of its removal. */
export interface StackNode {
  stack?: Stack<Record<string, unknown>>;
  readonly counters: Map<string, Counter>;
  /** Unlike `counters`, it also has the groups of a part that is not open. */
  readonly members: Map<Counter, Known>;
  hasJoined: boolean;
  /** Whether it has opened its parts with other founders than the cluster's. */
  hasGuessed?: boolean;
  /** The part whose function has thrown. */
  failure: { readonly part: string; readonly error: Error; isLogged: boolean } | undefined;
}

/** What the checks know of one group. */
export interface Known {
  readonly name: string;
  /** Whether the operator has tried to drop it, or has succeeded. */
  drop?: "tried" | "done";
  /** Unknown until a folder has been told. */
  founders?: readonly NodeId[];
  /** The folder that has acted as each founder. */
  readonly founded: Map<NodeId, object>;
  /** The folder whose vote has last counted for each id. */
  readonly holders: Map<NodeId, object>;
  voters: readonly NodeId[];
  membersIndex: number;
  /** The highest count that any caller has seen. */
  count: number;
  /** How many writes were tried. */
  writes: number;
}

const raftOptions = { electionTimeoutMs: 500, journalSegmentBytes: 16_384, commandBytesMax: 1_024 } as const;
const counting = stateMachine({
  initial: { count: 0 },
  apply: (state, _: null) => ++state.count,
  query: (state, _: null) => state.count,
});

export class Machines {
  readonly stage: Stage<StackNode>;
  readonly all: Map<NodeId, Machine> = new Map(
    founders.map((id) => [id, { release: 0, founds: true, folder: {}, life: {} }]),
  );
  /** By the name and the count of its drops. */
  readonly groups: Map<string, Known> = new Map();
  /** For each life, the groups that had taken a write before it began. */
  readonly owed: Map<object, readonly Known[]> = new Map();
  /** A machine whose program must not run, even if a fault restarts it. */
  paused: NodeId | undefined;
  readonly #history: Operation<unknown>[];

  constructor(stage: Stage<StackNode>, history: Operation<unknown>[]) {
    this.stage = stage;
    this.#history = history;
    this.#noteFounders(this.#known("a", 0), "", {}, { ids: founders, isFounder: false });
  }

  /** The machines that belong to the cluster, or are meant to. */
  get ids(): NodeId[] {
    return [...this.all].flatMap(([id, { isRemoved }]) => (isRemoved ? [] : [id]));
  }

  /** The first machine. It never moves, and the others are configured with its present address. */
  get seed(): NodeId {
    return this.ids[0]!;
  }

  readonly addressOf = (id: NodeId): string => this.all.get(id)?.address ?? simulatedAddress(id);

  /** Only the seed knows where the others have moved. Without that, it could not replace its folder. */
  #addressesFor(self: NodeId, listed: readonly NodeId[]): Record<NodeId, string> {
    const isKnown = (id: NodeId): boolean => id === self || id === this.seed || self === this.seed;
    return Object.fromEntries(
      listed.map((id) => [id, isKnown(id) ? this.addressOf(id) : simulatedAddress(id)]),
    );
  }

  async start(simulated: Host): Promise<StackNode> {
    const node: StackNode = { counters: new Map(), members: new Map(), hasJoined: false, failure: undefined };
    const machine = this.all.get(simulated.id);
    if (machine === undefined || simulated.id === this.paused) return node;
    const { release, fault, founds, listsAll, isRemoved, life } = machine;
    if (!this.owed.has(life)) this.owed.set(life, this.written);
    const addresses = this.#addressesFor(simulated.id, listsAll ? [simulated.id, ...this.ids] : founders);
    const warn: Host["warn"] = (text, fields) => {
      if (node.failure && text.includes(node.failure.error.message)) node.failure.isLogged = true;
      simulated.warn(text, fields);
    };
    // The supervisor restarts a node that has taken its cluster for a new one. A removed folder may be from before an adoption.
    const fail = (error: Error): void => {
      const isOtherGroup = error.name === "FirstMembersError";
      const hasGuessed =
        node.hasGuessed && (isOtherGroup || error.message.includes("has now met its cluster"));
      // It also restarts a node that has opened a dropped group, which it learns from the stack or from the new group.
      const hasOldGroup = [...node.members.values()].some(({ drop }) => drop);
      const missedDrop =
        error.message.includes("learned that it was dropped") || (isOtherGroup && hasOldGroup);
      if (!hasGuessed && !missedDrop && !(isOtherGroup && isRemoved)) return simulated.fail(error);
      const { world } = this.stage;
      if (hasGuessed) this.stage.count("wrong founders");
      if (missedDrop) this.stage.count("opens a dropped group");
      world.at(world.now, () => {
        world.crash(simulated.id, "process");
        if (hasGuessed || missedDrop) world.start(simulated.id);
      });
    };
    const host = withHost(withAddresses(simulated, addresses, this.addressOf), { warn, fail });
    const added = Object.entries<readonly string[]>(Object.assign({}, ...releases.slice(0, release + 1)));
    const bug = new Error(`a bug ${fault}`);
    const open = (name: string, groups: readonly string[]) => (part: Part) =>
      this.#open(host, part, groups, node, (place) => {
        if (place === fault && name === added.at(-1)![0]) throw bug;
      }).catch((error: unknown) => {
        // The stack sees the error only now, after the function has closed its groups.
        if (error === bug) node.failure = { part: name, error: bug, isLogged: false };
        throw error;
      });
    let hasLeft = false;
    const stack = await createStack(host, {
      name: "app",
      rpc: createRpc(host),
      addresses,
      founds,
      parts: Object.fromEntries(added.map(([name, groups]) => [name, open(name, groups)])),
      onRemoved: () => (hasLeft = true),
    }).catch((error: unknown) => (error === node.failure?.error ? undefined : Promise.reject(error)));
    if (stack === undefined) {
      this.stage.count("part fails the start");
      return node;
    }
    node.stack = stack;
    void (async () => {
      for (; !hasLeft; await sleep(host.clock, 1_000)) {
        node.hasJoined ||= await stack.join().then(
          () => {
            this.#checkVotes(host.id, life);
            return true;
          },
          (error: Error) => {
            if (error.message.includes("has a new folder, and needs"))
              this.stage.count("waits for an absent group");
            return false;
          },
        );
        if (node.hasJoined && isRemoved)
          this.stage.violate("removed node returns", `${host.id} has joined again`);
      }
      delete node.stack;
      node.counters.clear();
      node.members.clear();
      await stack.close();
    })();
    return node;
  }

  /** The groups that have taken a write. */
  get written(): Known[] {
    return [...this.groups.values()].filter(({ count }) => count > 0);
  }

  /** The operator takes a node that has joined as leave to replace the next one. */
  #checkVotes(id: NodeId, life: object): void {
    this.observe();
    for (const { name, drop, holders } of this.owed.get(life)!)
      if (!drop && holders.get(id) !== life)
        this.stage.violate(
          "ready without a vote",
          `${id} has joined, but its folder does not count in ${name}`,
        );
  }

  /** A node must log the error of its part, and reading the part must throw that error. The runner checks that the host lives on. */
  checkFailure(id: NodeId, { stack, failure }: StackNode): void {
    if (stack === undefined || failure === undefined) return;
    if (!failure.isLogged)
      this.stage.violate("silent part", `${id} has not logged the error of ${failure.part}`);
    try {
      void stack.parts[failure.part];
    } catch (error) {
      if (error === failure.error) return;
    }
    this.stage.violate("silent part", `reading ${failure.part} on ${id} does not throw its error`);
  }

  async #open(
    host: Host,
    part: Part,
    names: readonly string[],
    node: StackNode,
    reach: (place: Fault) => void,
  ): Promise<AsyncDisposable> {
    await using opening = new AsyncDisposableStack();
    const { folder } = this.all.get(host.id)!;
    const opened: [string, Counter][] = [];
    node.hasGuessed ||= part.roster.founders.join() !== founders.join();
    const synod = part
      .founders(`synod-${names[0]}`)
      .then(async (own) =>
        this.#noteFounders(await this.#knownOn(host, `synod-${names[0]}`), host.id, folder, own),
      );

    // The first group opens at once, so also on a folder that only claims to be a founder.
    const isDecided = names[0] !== "a";
    if (isDecided) await synod;
    else synod.catch(() => {});
    reach("before its groups");
    for (const group of names) {
      let known: Known | undefined;
      const counter = await part.group(group, async (voters) => {
        known = isDecided ? await this.#knownOn(host, group) : this.#known(group, 0);
        if (voters.length > 0 && isDecided)
          this.#noteFounders(known, host.id, folder, { ids: voters, isFounder: true });
        return createRaft(host, { group, voters, stateMachine: counting, ...raftOptions });
      });
      if (known) node.members.set(counter, known);
      opened.push([group, opening.use(counter)]);
    }
    reach("after its groups");
    for (const [group, counter] of opened) node.counters.set(group, counter);
    await synod;
    part.onJoin(() =>
      part.founders("late").then(
        () => this.stage.violate("late group", `${host.id} has opened a group after its part's function`),
        () => {},
      ),
    );
    return opening.move();
  }

  #known(name: string, drops: number): Known {
    const key = `${name} ${drops}`;
    if (this.groups.has(key)) return this.groups.get(key)!;
    const known = {
      name,
      founded: new Map(),
      holders: new Map(),
      voters: [],
      membersIndex: 0,
      count: 0,
      writes: 0,
    };
    this.groups.set(key, known);
    if (drops > 0) this.stage.count("name is used again");
    const before = this.groups.get(`${name} ${drops - 1}`);
    if (before && !before.drop) this.stage.violate("two groups", `${name} begins again without a drop`);
    return known;
  }

  /** Which group of this name a node opens. Undefined if it has just learned of a drop, and is about to stop. */
  async #knownOn(host: Host, name: string): Promise<Known | undefined> {
    const file = await readAtomicFile(host.disk, "stack/groups");
    const stored = file ? JSON.parse(new TextDecoder().decode(file)) : [];
    const { drops = 0, chosen } =
      new Map<string, { drops?: number; chosen?: unknown }>(stored).get(name) ?? {};
    return drops > 0 && !chosen ? undefined : this.#known(name, drops);
  }

  #noteFounders(known: Known | undefined, id: NodeId, folder: object, { ids, isFounder }: Founders): void {
    if (known === undefined) return;
    const group = known.name;
    if (known.founders === undefined) known.founders = known.voters = ids;
    if (known.founders.join() !== ids.join())
      this.stage.violate("two groups", `${group} has the founders ${known.founders}, and on ${id} ${ids}`);
    if (!isFounder) return;
    if ((known.founded.get(id) ?? folder) !== folder)
      this.stage.violate("two groups", `two folders of ${id} act as a founder of ${group}`);
    known.founded.set(id, folder);
  }

  /** Notes whose votes count. */
  observe(): void {
    for (const [id, { life }] of this.all)
      for (const [counter, known] of this.stage.world.node(id)?.members ?? []) {
        const { members, commitIndex, isUnconfirmed } = counter.inspect();
        if (commitIndex === 0) continue;
        if (members.index > known.membersIndex)
          [known.voters, known.membersIndex] = [members.voters, members.index];
        if (members.isVoter(id) && !isUnconfirmed) known.holders.set(id, life);
      }
  }

  /** Whether each group that has begun keeps a majority of its folders without this one. */
  canSpare(spared: NodeId): boolean {
    this.observe();
    return [...this.groups.values()].every(({ name, drop, founders, voters, holders }) => {
      const holds = (id: NodeId): boolean =>
        id !== spared && this.ids.includes(id) && holders.get(id) === this.all.get(id)!.life;
      return (
        name.startsWith("synod") ||
        !founders ||
        drop === "done" ||
        2 * voters.filter(holds).length > voters.length
      );
    });
  }

  /** Writes to a group, and checks that the result follows all earlier ones. Returns whether there was one. */
  async write(id: NodeId, group: string, counter: Counter): Promise<boolean> {
    const { world } = this.stage;
    const known = world.node(id)?.members.get(counter);
    if (known === undefined) return false;
    const [index, before] = [this.#history.length, known.count];
    known.writes++;
    const begun = { process: String(index), input: { op: group }, invokedAt: world.now };
    this.#history.push({ ...begun, outcome: "unknown" });
    const count = await counter.propose(null, { timeoutMs: 3_000 }).catch(() => undefined);
    if (count === undefined) return false;
    this.#history[index] = { ...begun, completedAt: world.now, outcome: "ok" };
    if (count <= before)
      this.stage.violate("lost write", `${group} counts ${count} on ${id}, after ${before}`);
    if (count > known.writes)
      this.stage.violate("dropped data", `${group} counts ${count} on ${id}, after ${known.writes} writes`);
    known.count = Math.max(known.count, count);
    return true;
  }
}
