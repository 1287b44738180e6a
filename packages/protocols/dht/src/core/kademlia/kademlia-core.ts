import type { Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Contact, DhtRecord, Entries, KademliaMessage, Nearby } from "../../gen/dht.ts";
import { ClientCalls } from "../calls/client-calls.ts";
import { ExpiryChecks } from "../calls/expiry-checks.ts";
import type { QuorumCall } from "../calls/quorum-call.ts";
import { identifierOf } from "../identifiers.ts";
import { majority } from "../placement/member-placement.ts";
import type { Content } from "../storage/entry.ts";
import type { TableCore, TableCoreOptions, TableEffect } from "../table-core.ts";
import { DeletionCheck, type DeletionCheckParts } from "./deletion-check.ts";
import { KademliaRebalancer } from "./kademlia-rebalancer.ts";
import { KademliaReplica } from "./kademlia-replica.ts";
import { type Peer, Peers } from "./peers.ts";
import { type Answer, type Kind, type Question, Router, type RouterOptions } from "./router.ts";
import { nearestFirst } from "./routing-table.ts";
import type { Search } from "./search.ts";

export interface KademliaCoreOptions extends TableCoreOptions, RouterOptions {
  readonly address: string;
  /** Whether this is the first node, which does not have to find others before it replies. */
  readonly isFirst: boolean;
  readonly repairIntervalMs: number;
  readonly whenAwayTooLong: DeletionCheckParts["whenAwayTooLong"];
}

type KademliaEffect = Effect<KademliaMessage, DhtRecord, TableEffect>;

/** Pause before replicas are asked again. */
const pauseMs = 100;
/** A Kademlia node cannot know whether it has all values, so its answer always counts as complete. */
const status = { foundedAt: 1 };

/** For this many rounds after it began with an empty disk, a node may still be waiting for its values. */
const newForRounds = 60;
/** The memory in which the rebalancer notes the known copies of one entry. */
const trackingBytes = 300;

/** A node of a Kademlia table: stores values and runs its callers' reads and writes. */
export class KademliaCore implements TableCore<KademliaMessage> {
  readonly replica: KademliaReplica;
  readonly #options: KademliaCoreOptions;
  readonly #self: Contact;
  readonly #router: Router;
  readonly #hasRestarted: boolean;
  #startedAt: number | undefined;
  readonly #rebalancer: KademliaRebalancer;
  readonly #deletionCheck: DeletionCheck;
  readonly #calls: ClientCalls;
  readonly #expiries: ExpiryChecks;
  /** Lookups with a waiting caller. */
  readonly #lookups: Set<number> = new Set();
  readonly #peers: Peers;
  #nextRoundAt = Number.NEGATIVE_INFINITY;
  #rounds = 0;
  /** Identifies the state in which all owners last had their values. Nothing has to be moved until the state changes. */
  #settledAt = "";
  #hasJoined: boolean;
  /** The insertion order of the newest entry when this node began to leave. */
  #leftWith: number | undefined;
  /** Whether this node, since it began to leave, has asked its neighbours whether they are leaving too. */
  #hasAskedNeighbours = false;
  readonly #effects: KademliaEffect[] = [];

  constructor(options: KademliaCoreOptions) {
    const { self, address, copies, batchBytesMax, keepDeletedMs } = options;
    const tell = (effect: TableEffect): void => void this.#effects.push(effect);
    this.#options = options;
    this.#hasRestarted = options.found.length > 0;
    this.#self = { id: identifierOf(self), node: self, address };
    this.#hasJoined = options.isFirst;
    this.replica = new KademliaReplica({ ...options, trackingBytes }, options.found);
    this.#expiries = new ExpiryChecks(this.replica, this);
    const { forgottenMs, seenWallMs } = this.replica.state;
    if (forgottenMs === undefined)
      this.replica.updateState({ forgottenMs: Math.max(0, Math.floor(seenWallMs - keepDeletedMs)) });
    if (this.replica.state.foundedAt === 0)
      this.replica.updateState({ foundedAt: Math.max(1, Math.floor(options.wall())) });
    this.#router = new Router(options, {
      self: this.#self,
      send: (to, number, kind) => this.#send(to, number, kind),
      tell,
      isLeaving: (node) => this.#peers.get(node)?.leaving === true,
      silent: (node) => {
        this.#peers.delete(node);
        this.#rebalancer.forget(node);
      },
    });
    this.#peers = new Peers(this.#router.table);
    this.#calls = new ClientCalls({ ...options, pauseMs, tell });
    this.#deletionCheck = new DeletionCheck(this.replica, {
      copies,
      whenAwayTooLong: options.whenAwayTooLong,
      search: (key, done) => this.#router.search(identifierOf(key), 2 * copies, key, done),
      tell,
    });
    this.#rebalancer = new KademliaRebalancer({
      replica: this.replica,
      self,
      copies,
      batchBytesMax,
      nearest: (id, count, withLeavers = false) =>
        this.#router.nearest(id, count, ({ node }) => withLeavers || !this.#peers.get(node)?.leaving),
      now: () => this.#router.now,
      changed: () => this.#router.table.changed(),
      isUnverified: (key) => this.#deletionCheck.has(key),
      give: (to, entries, done, forSpares) =>
        this.#give(to, { entries: [...entries], copiedFrom: 0, forSpares }, (answer) => {
          const written = answer?.$case === "stored" ? answer.value : undefined;
          done(written !== undefined && (!written.full || !!written.unmerged), written?.unmerged?.keys);
        }),
    });
  }

  get isLeaving(): boolean {
    return this.#leftWith !== undefined;
  }

  get isAlone(): boolean {
    return this.#router.table.size === 0 && (this.#hasJoined || this.replica.store.size === 0);
  }

  get missesPeersSince(): number | undefined {
    if (this.#router.missed.length > 0) return this.#router.silentAt;
    // With one copy, the folder does not show whether there were other nodes. They would call within a round.
    const hadPeers = this.replica.state.members > 1 || (this.#options.copies === 1 && this.#rounds <= 2);
    return hadPeers && this.#hasRestarted && this.#router.table.changes === 0 ? this.#startedAt : undefined;
  }

  get deadline(): number {
    return Math.min(this.#nextRoundAt, this.#router.deadline, this.#calls.deadline, this.#expiries.deadline);
  }

  advance(now: number): void {
    this.#router.now = now;
    this.#startedAt ??= now;
    this.replica.advance(now);
    this.#router.advance();
    this.#calls.advance(now);
    this.#expiries.advance(now);
    if (now >= this.#nextRoundAt) this.#startRound();
  }

  drain(): readonly KademliaEffect[] {
    for (const key of this.replica.unmerged.splice(0)) this.#effects.push({ type: "unmerged", key });
    return [...this.#effects.splice(0), ...this.replica.persist<KademliaMessage, TableEffect>([])];
  }

  metrics(): Readonly<Record<string, number>> {
    const { store } = this.replica;
    return {
      entries: store.size,
      bytes: store.bytes,
      contacts: this.#router.table.size,
      calls: this.#calls.size,
      repair_rounds: this.#rounds,
    };
  }

  // --- Moving values -------------------------------------------------------------------------------------------------

  /** A node was found through a seed, or sent a message. */
  addContact(node: NodeId, address: string, now: number): void {
    this.#router.now = now;
    const { changes } = this.#router.table;
    this.#router.add({ id: identifierOf(node), node, address });
    // A node that has met others is no majority alone, even if they fall silent before its next round.
    const least = Math.min(2, this.#options.copies);
    const hasMet = !this.#hasJoined || node !== this.#self.node;
    if (hasMet && this.replica.state.members < least) this.replica.updateState({ members: least });
    // After a long absence, readers wait until this node has found others.
    const isAwaited =
      this.replica.isStale &&
      this.#router.table.changes !== changes &&
      this.#router.table.size <= this.#options.copies;
    if (this.#hasJoined && !isAwaited) return;
    this.#hasJoined = true;
    this.#nextRoundAt = now;
  }

  /** Looks up this node's identifier to find new neighbours, and a distant identifier. Then moves values to their owners. */
  #startRound(): void {
    const { repairIntervalMs, contacts } = this.#options;
    this.#nextRoundAt = this.#router.now + repairIntervalMs;
    if (!this.#hasJoined) return;
    this.#rounds++;
    this.#router.removeSilent();
    this.#router.retry(this.#rounds);
    this.#router.search(this.#self.id, contacts, "", (search) => {
      this.#recordContact(search);
      this.#rebalance();
    });
    this.#router.search(this.#router.placeFor(this.#rounds), contacts, "", () => {});
  }

  /** Records that this node is in contact with others and therefore learns of every deletion. */
  #recordContact({ answers }: Search): void {
    const { wall, copies, keepDeletedMs } = this.#options;
    const { members, seenWallMs, forgottenMs: own = 0 } = this.replica.state;
    if (1 + answers.size < majority(Math.max(1, members))) return;
    const wallMs = wall();
    const byDefault = Math.max(0, Math.floor(wallMs - keepDeletedMs));
    const others = [...answers.values()].map(({ said }) => said.forgottenMs ?? byDefault);
    const forgottenMs = Math.max(own, ...others);
    // No tombstone was dropped since this node was last in contact, so its values are treated as after a short absence.
    if (this.replica.isStale && forgottenMs > seenWallMs && !this.#deletionCheck.isDone) {
      this.replica.updateState({ forgottenMs });
      return this.#deletionCheck.start();
    }
    const most = Math.min(copies, 1 + this.#router.table.size);
    this.replica.updateState({ members: Math.max(most, members), seenWallMs: wallMs, forgottenMs });
  }

  #rebalance(): void {
    if (this.isLeaving && !this.#hasAskedNeighbours) return;
    const { replica } = this;
    // After many deletions, the tombstones must shrink to their limit without a further write.
    if (replica.keepsForRoom && replica.limitTombstones())
      this.#effects.push({ type: "warning", kind: "dropsTombstones" });
    const limitMs = replica.keepsForRoom ? replica.state.forgottenMs : replica.heldAfterMs;
    const state = `${replica.store.order} ${this.#router.table.changes} ${this.isLeaving} ${limitMs}`;
    const isSettled =
      this.#settledAt === state || (!this.#rebalancer.isBusy && this.#rebalancer.round(this.#leftWith));
    if (isSettled) {
      const { unmerged } = this.#rebalancer;
      this.#settledAt = unmerged === undefined ? state : "";
      this.#effects.push({ type: "settled", unmerged });
    } else if (this.isLeaving) this.#pause(() => this.#rebalance());
  }

  leave(now: number): void {
    this.#router.now = now;
    this.#startedAt ??= now;
    this.#leftWith ??= this.replica.store.order;
    this.#rebalancer.retryUnmerged();
    this.#router.retryMissed();
    this.#whenJoined(
      () => true,
      () =>
        this.#router.search(this.#self.id, this.#options.contacts, "", () => {
          this.#hasAskedNeighbours = true;
          this.#rebalance();
        }),
    );
  }

  #pause(go: () => void): void {
    this.#calls.pause(this.#router.now, go);
  }

  // --- Callers -------------------------------------------------------------------------------------------------------

  lookup(key: string, now: number): number {
    const { contacts, copies } = this.#options;
    this.#router.now = now;
    const number = this.#calls.number();
    const id = identifierOf(key);
    this.#lookups.add(number);
    const isOpen = (): boolean => this.#lookups.has(number);
    this.#whenJoined(isOpen, () =>
      this.#router.search(id, contacts, "", (search) => {
        this.#lookups.delete(number);
        const owners = nearestFirst([this.#self, ...search.nearest], id).slice(0, copies);
        const path = [this.#self.node, ...search.answers.keys()];
        this.#effects.push({ type: "found", number, owners: owners.map(({ node }) => node), path });
      }),
    );
    return number;
  }

  abandon(number: number): void {
    this.#lookups.delete(number);
    this.#calls.abandon(number);
  }

  call(key: string, content: Content | undefined, now: number, timeoutMs?: number): QuorumCall {
    const entry = content && this.#calls.entry(key, content);
    const { copies } = this.#options;
    this.replica.advance(now);
    this.#router.now = now;
    const call = this.#calls.begin(key, entry, this.#needed, entry ? copies : 2 * copies, now, timeoutMs);
    this.#whenJoined(
      () => this.#calls.isOpen(call),
      () => this.#continue(call),
    );
    return call;
  }

  /** The size of a quorum, as far as this node knows the table. */
  get #needed(): number {
    const known = Math.min(this.#options.copies, 1 + this.#router.table.size);
    return majority(Math.max(known, this.replica.state.members));
  }

  /** Waits until this node has found others, unless the caller has given up by then. */
  #whenJoined(isOpen: () => boolean, go: () => void): void {
    if (!isOpen()) return;
    if (this.#hasJoined) go();
    else this.#pause(() => this.#whenJoined(isOpen, go));
  }

  /** Finds the nearest nodes, then reads from them or writes to them. */
  #continue(call: QuorumCall): void {
    if (!this.#calls.isOpen(call)) return;
    if (call.entry && this.#sheds(call, this.#router.nearest(call.id, call.width))) return;
    this.#router.search(call.id, 2 * this.#options.copies, call.entry ? "" : call.key, (search) => {
      const reported = Math.max(...[...search.answers.values()].map(({ said }) => said.quorum ?? 1));
      call.needed = Math.max(call.needed, this.#needed, Math.min(reported, majority(this.#options.copies)));
      if (call.entry) this.#store(call, search.nearest);
      else if (!this.#mayHaveMissed(call, search)) this.#readOut(call, search);
      else
        this.#router.search(call.id, this.#options.contacts, call.key, (wider) => this.#readOut(call, wider));
    });
  }

  /** A lookup waits for all owners, so a write needs room on the links to all of them. */
  #sheds(call: QuorumCall, nearest: readonly Contact[]): boolean {
    const owners = nearest.slice(0, call.width).map(({ node }) => node);
    return this.#calls.sheds(call, owners, owners.length, this.#router.now);
  }

  /** If many nodes have just joined, a value may still be on nodes that are no longer among the nearest. */
  #mayHaveMissed(call: QuorumCall, search: Search): boolean {
    const { nearest } = search;
    const { copies, contacts, repairIntervalMs, wall } = this.#options;
    if (nearest.length < 2 * copies || contacts <= 2 * copies) return false;
    if (this.#hasFound(call, search)) return false;
    const since = wall() - newForRounds * repairIntervalMs;
    return nearest.slice(0, copies).some(({ node }) => (this.#peers.get(node)?.createdMs ?? 0) > since);
  }

  #hasFound({ key }: QuorumCall, { answers }: Search): boolean {
    return this.#entryOf(key).entry !== undefined || [...answers.values()].some(({ said }) => said.entry);
  }

  #readOut(call: QuorumCall, search: Search): void {
    const { copies } = this.#options;
    const missed = this.#hasFound(call, search) ? [] : this.#router.missedBy(search, copies);
    // All owners may be on the other side of a partition, so the other nodes cannot tell that the key is missing.
    if (missed.length >= copies) {
      for (const node of call.next(missed.map((one) => one.node))) call.silent(node);
      return this.#again(call);
    }
    const near = nearestFirst([this.#self, ...search.nearest], call.id).map(({ node }) => node);
    for (const node of call.next(near)) {
      const { entry, unverified, wallMs } = search.answers.get(node)?.said ?? this.#entryOf(call.key);
      call.answered(node, unverified ? undefined : { ...status, wallMs }, { entry });
    }
    // The value of a more distant node counts, but not toward the quorum.
    for (const node of call.found ? [] : near.slice(call.width)) {
      const { entry } = search.answers.get(node)?.said ?? this.#entryOf(call.key);
      if (entry) call.answered(node, undefined, { entry });
    }
    if (!call.isEnough) return this.#again(call);
    this.#expiries.done(call);
    this.#calls.finish(call, "done");
    const { repair } = call;
    if (repair === undefined) return;
    const agreed = call.agreed(repair);
    for (const contact of search.nearest.slice(0, copies))
      if (!agreed.includes(contact.node)) this.#give(contact, { entries: [repair], copiedFrom: 0 }, () => {});
  }

  #store(call: QuorumCall, nearest: readonly Contact[]): void {
    // Nodes that are leaving come last, because they may stop before they have handed over this write.
    const leaves = ({ node }: Contact): number =>
      (node === this.#self.node ? this.isLeaving : this.#peers.get(node)?.leaving) ? 1 : 0;
    const contacts = nearestFirst([this.#self, ...nearest], call.id).toSorted(
      (one, other) => leaves(one) - leaves(other),
    );
    if (!this.#calls.isOpen(call) || this.#sheds(call, contacts)) return;
    const entry = call.entry!;
    const next = (): void => {
      if (!this.#calls.isOpen(call) || call.entry !== entry) return;
      if (call.isEnough) {
        if (this.#calls.isRedated(call)) this.#store(call, nearest);
        else this.#calls.finish(call, "done");
        return;
      }
      for (const node of call.next(contacts.map((one) => one.node))) {
        const rank = contacts.findIndex((one) => one.node === node);
        const end = rank < call.width ? this.#rebalancer.writing(node, entry) : undefined;
        this.#give(contacts[rank]!, { entries: [entry] }, (answer) => {
          end?.(answer?.$case === "stored" && !answer.value.full);
          // Ignore replies to the write's first attempt, which had an earlier timestamp.
          if (call.entry !== entry) return;
          if (answer?.$case !== "stored") call.silent(node);
          else if (answer.value.full) call.refused(node);
          else call.answered(node, status, { entry, newer: answer.value.newer[0] });
          next();
        });
      }
      if (call.isWaiting) return;
      if (call.isRefused) this.#calls.finish(call, "full");
      else this.#again(call);
    };
    next();
  }

  #again(call: QuorumCall): void {
    this.#router.retryMissed();
    call.pause();
    this.#pause(() => this.#continue(call));
  }

  #give(to: Contact, write: Omit<Entries, "status">, settle: (answer: Answer | undefined) => void): void {
    const end = this.#calls.backlog.add(to.node, write.entries, this.#router.now);
    this.#router.ask(to, { $case: "store", value: { ...write, status: undefined } }, (answer) => {
      end();
      settle(answer);
    });
  }

  // --- Messages ------------------------------------------------------------------------------------------------------

  receive(from: NodeId, { number, address, kind, createdMs, leaving }: KademliaMessage, now: number): void {
    this.replica.advance(now);
    this.#notePeer(from, { createdMs, leaving });
    this.addContact(from, address, now);
    if (kind?.$case === "nearby" || kind?.$case === "stored") this.#router.answered(from, number, kind);
    else if (kind) this.#answer(from, number, kind);
  }

  #notePeer(node: NodeId, peer: Peer): void {
    const before = this.#peers.get(node) ?? { createdMs: peer.createdMs };
    if (node === this.#self.node) return;
    this.#peers.set(node, peer);
    if (before.createdMs === peer.createdMs && before.leaving === peer.leaving) return;
    if (before.createdMs !== peer.createdMs) this.#rebalancer.forget(node);
    this.#rebalancer.review();
    this.#settledAt = "";
  }

  #answer(to: NodeId, number: number, question: Question): void {
    if (question.$case === "search") {
      const { id, key } = question.value;
      const contacts = this.#router.table
        .nearest(id, this.#options.contacts)
        .filter(({ node }) => node !== to);
      const { forgottenMs } = this.replica.state;
      const value = { contacts, forgottenMs, quorum: this.#needed, ...this.#entryOf(key) };
      return this.#send(to, number, { $case: "nearby", value });
    }
    if (this.replica.isDiskFull)
      return this.#send(to, number, { $case: "stored", value: { newer: [], full: true, status } });
    const { copiedFrom, forSpares } = question.value;
    const entries = question.value.entries.filter(({ key }) => !forSpares || this.replica.store.get(key));
    const written = copiedFrom === undefined ? this.replica.accept(entries) : this.replica.copy(entries);
    // Tombstones may have grown old since the last round, and only a round frees their room.
    if (written.full) this.#settledAt = "";
    else for (const { key } of entries) this.#deletionCheck.verified(key);
    const value = { ...written, status };
    // A write is acknowledged once it is on disk.
    const reply = this.#message(to, number, { $case: "stored", value });
    this.#effects.push(...this.replica.persist([reply]));
  }

  /** This node's entry for a key, unless the key may have been deleted during a long absence. */
  #entryOf(key: string): Pick<Nearby, "entry" | "unverified" | "seenWallMs" | "wallMs"> {
    const unverified = this.#deletionCheck.has(key);
    const entry = unverified ? undefined : this.replica.get(key);
    const seenWallMs = unverified ? this.replica.state.seenWallMs : undefined;
    return { entry, unverified, seenWallMs, wallMs: key === "" ? undefined : this.replica.clockFor(key) };
  }

  #send(to: NodeId, number: number, kind: Kind): void {
    this.#effects.push(this.#message(to, number, kind));
  }

  #message(to: NodeId, number: number, kind: Kind): KademliaEffect {
    const own: Peer = { createdMs: this.replica.state.foundedAt, leaving: this.isLeaving || undefined };
    return { type: "send", to, message: { number, address: this.#self.address, kind, ...own } };
  }
}
