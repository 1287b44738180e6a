import { errorText, guarded, processIdOf, sleep } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError } from "../errors.ts";
import { type JsonFile, openJsonFile } from "../json-file.ts";
import type { Link } from "../link.ts";
import { quickCall } from "../methods.ts";
import { Claim, claimingCopy, isClaiming, noteFolder } from "./claim.ts";
import { type Copy, type Entry, mergeEntries, type NodeState, placeOf, type Sent } from "./copy.ts";

export interface RosterNode {
  readonly id: NodeId;
  readonly address: string;
  readonly zone?: string | undefined;
  readonly state: "joining" | "member" | "leaving" | "removed";
}

/** The cluster's nodes, as far as this node knows them. */
export interface Roster {
  /** The nodes that have founded the cluster. They never change. */
  readonly founders: readonly NodeId[];
  /** All nodes, including the removed ones. */
  nodes(): RosterNode[];
  stateOf(id: NodeId): RosterNode["state"] | undefined;
  /** The nodes that have joined and are not leaving, sorted. */
  members(): NodeId[];
  /** All other nodes, unless they are removed. You can pass this function on. */
  readonly peers: () => NodeId[];
  /** Calls `listener` after each change. Its errors become process warnings. Returns a function that removes it. */
  onChange(listener: () => void): () => void;
  /** Throws `MembershipError` if the node's removal has begun. */
  checkStays(id: NodeId): void;
}

/** See `StackOptions`. */
interface Options {
  readonly addresses: Readonly<Record<NodeId, string>>;
  readonly founds: boolean;
  readonly zone?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onRemoved?: (() => void) | undefined;
}

/** How long a node waits for the first answer of a peer. */
const firstAnswerMs = 5_000;
/** How long a new folder waits for the outcome of its claim, before it opens its parts without one. */
const meetMs = 3_000;

/** Each node stores a copy of the roster, and merges it with the copies of its peers. */
export class StoredRoster implements Roster {
  readonly #link: Link;
  readonly #options: Options;
  readonly #file: JsonFile<Copy>;
  #own: Copy;
  /** Set if this process has begun with an open claim. */
  readonly #claim: Claim | undefined;
  /** Set once the parts may have read the founders. */
  #isInUse = false;
  readonly #listeners: Set<() => void> = new Set();
  /** The copy that the listeners have last been told of. */
  #announced = "";
  #hasToldRemoval = false;

  /** An empty folder that joins waits here until a peer answers. */
  static async open(link: Link, options: Options): Promise<StoredRoster> {
    const file = await openJsonFile<Copy>(link.host, "stack/roster");
    const own =
      file.found ??
      (options.founds
        ? claimingCopy(options.addresses, processIdOf(link.host))
        : await firstCopy(link, options));
    const roster = new StoredRoster(link, options, file, own);
    await roster.#enter();
    options.signal?.throwIfAborted();
    return roster;
  }

  private constructor(link: Link, options: Options, file: JsonFile<Copy>, own: Copy) {
    this.#link = link;
    this.#options = options;
    this.#file = file;
    this.#own = own;
    if (!isClaiming(own)) return;
    const ask = (peer: NodeId): Promise<Copy> => this.exchange(peer);
    this.#claim = new Claim(link, { peers: this.peers, ask, end: (refusal) => this.#endClaim(refusal) });
  }

  serve(): Disposable {
    return this.#link.rpc.serve(this.#link.methods.roster, async (copy, { from }) => {
      await (copy === null || this.#isWrongGuess(copy, this.#own) ? this.#save() : this.#receive(from, copy));
      return this.#own;
    });
  }

  /** Starts to ask for the outcome of an open claim. Waits for it only briefly, because the other founders may start much later. */
  async meet(signal: AbortSignal): Promise<void> {
    this.#claim?.run(this.#own.mark!).catch(() => {});
    await this.decided({ signal, timeoutMs: meetMs }).catch(() => {});
    signal.throwIfAborted();
    this.#isInUse = true;
  }

  /** Resolves once this folder knows whether it is a founder. */
  async decided(wait: Wait): Promise<void> {
    if (this.isClaiming) await this.#claim!.outcome(wait);
  }

  /** The peers that an open claim waits for. */
  get awaited(): NodeId[] | undefined {
    return this.isClaiming ? this.#claim!.missing : undefined;
  }

  async #endClaim(refusal: Copy | undefined): Promise<void> {
    const { host } = this.#link;
    if (refusal === undefined) this.#own.isFounder = this.#own.hasData = true;
    else delete this.#own.mark;
    if (refusal === undefined || this.#hasFounders(refusal)) return this.#save();
    this.#own = joiningCopy(refusal);
    await this.#enter();
    if (!this.#isInUse) return;
    const text = `${host.id} has opened its parts for a new cluster, but has now met its cluster, whose founders are ${refusal.founders.join(", ")}. Restart this node.`;
    host.fail(new MembershipError(text));
  }

  /** Stores this node's present address and zone. */
  #enter(): Promise<void> {
    const { id } = this.#link.host;
    const address = this.#options.addresses[id]!;
    return this.#merge(id, {
      ...this.#own,
      nodes: [{ id, address, zone: this.#options.zone, state: "joining" }],
    });
  }

  get isClaiming(): boolean {
    return isClaiming(this.#own);
  }

  /** Whether this process has founded the cluster, or claims to. */
  get isFounding(): boolean {
    return this.#claim !== undefined && this.#own.mark !== undefined;
  }

  get founders(): readonly NodeId[] {
    return [...this.#own.founders];
  }

  get isFounder(): boolean {
    return this.#own.isFounder;
  }

  get hasData(): boolean {
    return this.#own.hasData;
  }

  /** Whether this folder is a copy that has not joined yet. The groups trust an adopted folder, and that of a sole member. */
  get isCopy(): boolean {
    const { id, restoredAt = 0, isAdopted } = this.#link.host;
    return (
      restoredAt !== (this.#own.restoredAt ?? 0) && !isAdopted && this.members().some((one) => one !== id)
    );
  }

  /** Whether this folder still needs its vote in each group. */
  get isNew(): boolean {
    return !this.hasData || this.isCopy;
  }

  nodes(): RosterNode[] {
    return this.#own.nodes.map((node) => ({ ...node }));
  }

  #entryOf(id: NodeId): Entry | undefined {
    return this.#own.nodes.find((node) => node.id === id);
  }

  stateOf(id: NodeId): NodeState | undefined {
    return this.#entryOf(id)?.state;
  }

  idsOf(...states: NodeState[]): NodeId[] {
    return this.#own.nodes.flatMap(({ id, state }) => (states.includes(state) ? [id] : [])).sort();
  }

  members(): NodeId[] {
    return this.idsOf("member");
  }

  readonly peers = (): NodeId[] =>
    this.idsOf("joining", "member", "leaving").filter((id) => id !== this.#link.host.id);

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  stays(id: NodeId): boolean {
    return this.stateOf(id) !== "leaving" && this.stateOf(id) !== "removed";
  }

  checkStays(id: NodeId): void {
    if (this.stateOf(id) === "removed")
      throw new MembershipError(`${id} was removed.`, { isFinal: id === this.#link.host.id });
    if (!this.stays(id))
      throw new MembershipError(`${id} is being removed. If that has failed, repeat the removal.`);
  }

  advance(id: NodeId, state: NodeState): Promise<void> {
    return this.#merge(this.#link.host.id, { ...this.#own, nodes: [{ ...this.#entryOf(id)!, state }] });
  }

  whenDurable(): Promise<void> {
    return this.#file.store(this.#own);
  }

  setHasData(): Promise<void> {
    // Such a folder does not know which folders have founded the cluster, so it supports no claim.
    if (!this.hasData) delete this.#own.met;
    this.#own.hasData = true;
    const { restoredAt } = this.#link.host;
    if (restoredAt || this.#own.restoredAt) this.#own.restoredAt = restoredAt ?? 0;
    return this.#save();
  }

  /** What two nodes agree on once they have exchanged their copies. They may still differ in addresses without a count. */
  summaryFor(pair: readonly NodeId[]): string[] {
    const moves = new Map(this.#own.moves);
    return this.#own.nodes
      .map(
        ({ id, state, ...place }) =>
          `${id} ${state} ${moves.get(id)} ${(moves.has(id) || pair.includes(id)) && placeOf(place)}`,
      )
      .sort();
  }

  /** Exchanges copies with a peer, and returns its copy. */
  async exchange(peer: NodeId, signal: AbortSignal | undefined = this.#link.closed): Promise<Copy> {
    const { rpc, methods } = this.#link;
    const copy = await rpc.call(peer, methods.roster, this.#own, { signal, ...quickCall });
    if (!this.#isWrongGuess(this.#own, copy)) await this.#receive(peer, copy);
    return copy;
  }

  /** Such copies do not merge, but the answer ends the claim. */
  #isWrongGuess(claiming: Copy, other: Copy): boolean {
    return isClaiming(claiming) && other.hasData && claiming.founders.join() !== other.founders.join();
  }

  #receive(from: NodeId, copy: Copy): Promise<void> {
    this.checkFounders(from, copy.founders);
    noteFolder(this.#own, from, copy);
    return this.#merge(from, copy);
  }

  /**
   * Exchanges copies with all peers, and returns theirs. Throws unless most members answer, not counting `except`. So this node
   * misses no removal.
   */
  async confirm(wait: Wait, except?: NodeId): Promise<ReadonlyMap<NodeId, Copy>> {
    await this.decided(wait);
    const copies = new Map<NodeId, Copy>();
    const errors = new Map<NodeId, unknown>();
    const ask = (peer: NodeId): Promise<unknown> =>
      this.exchange(peer, wait.signal).then(
        (copy) => copies.set(peer, copy),
        (error: unknown) => errors.set(peer, error),
      );
    await Promise.all(this.peers().map(ask));
    wait.signal?.throwIfAborted();
    const members = this.members().filter((id) => id !== except);
    if (2 * members.filter((id) => id === this.#link.host.id || copies.has(id)).length > members.length)
      return copies;
    throw new MembershipError(
      `Most of the members ${members.join(", ")} must answer. ${textOf([...errors.values()])}`,
    );
  }

  #merge(from: NodeId, sent: Sent): Promise<void> {
    mergeEntries(this.#own, this.#link.host.id, from, sent);
    return this.#save();
  }

  #hasFounders({ founders }: Pick<Copy, "founders">): boolean {
    return founders.join() === this.founders.join();
  }

  /** Throws if another node belongs to another cluster. */
  checkFounders(from: NodeId, founders: readonly NodeId[]): void {
    if (this.#hasFounders({ founders })) return;
    throw new MembershipError(
      `${from} has the founders ${founders}, but ${this.#link.host.id} has ${this.founders}. Correct the addresses of the wrong node, and start it with an empty folder.`,
    );
  }

  /** Resolves once the copy is on disk. */
  async #save(): Promise<void> {
    const { host } = this.#link;
    const written = this.whenDurable();
    const visible = JSON.stringify({ ...this.#own, moves: undefined, met: undefined });
    if (visible === this.#announced) return written;
    this.#announced = visible;
    // A configured address wins over a suggested one.
    for (const id of this.peers()) host.transport.suggest?.(id, this.#entryOf(id)!.address);
    for (const listener of [...this.#listeners])
      if (this.#listeners.has(listener)) guarded("A listener of the roster", listener);
    await written;
    if (this.stateOf(host.id) !== "removed" || this.#hasToldRemoval) return;
    this.#hasToldRemoval = true;
    guarded("onRemoved", () => this.#options.onRemoved?.());
  }
}

function joiningCopy({ founders, nodes, moves = [] }: Copy): Copy {
  return { founders, nodes, moves, isFounder: false, hasData: false };
}

async function firstCopy(link: Link, { addresses, signal }: Options): Promise<Copy> {
  const { host, rpc, methods } = link;
  const peers = Object.keys(addresses).filter((id) => id !== host.id);
  const fetch = (peer: NodeId): Promise<Copy> =>
    rpc.call(peer, methods.roster, null, { signal, ...quickCall, timeoutMs: firstAnswerMs });
  for (let logged = ""; ; await sleep(host.clock, 1_000, signal)) {
    try {
      return joiningCopy(await Promise.any(peers.map(fetch)));
    } catch (error) {
      signal?.throwIfAborted();
      const reasons = textOf((error as AggregateError).errors);
      const cause = peers.length === 0 ? "`addresses` names no peer" : `none of ${peers.join(", ")} answers`;
      const advice =
        host.foundingObstacle?.() ?? "If this cluster is new, start its nodes with founds: true.";
      const text = `${host.id} has not joined yet: ${cause}. ${advice} ${reasons}`;
      if (text !== logged) host.warn(text.trimEnd());
      logged = text;
    }
  }
}

const textOf = (errors: readonly unknown[]): string => errors.map((error) => errorText(error)).join("; ");
