import type { NodeId } from "@coterie/host";
import type {
  Children,
  Digest,
  Entry,
  Leaf,
  SyncAnswer,
  SyncRequest,
  SyncState as SyncStateRecord,
  Version,
} from "../../gen/replica.ts";
import { compareEntries, compareTimes, entryBytes, type Time } from "./entry.ts";
import { fanout } from "./merkle.ts";
import type { Replica } from "./replica.ts";

/** Maximum number of digests in one request. The answer may contain 16 child digests for each of them. */
const digestsMax = 64;
const wantsMax = 256;

/** What an unanswered request has asked for. */
interface Asked {
  readonly nodes: readonly number[];
  readonly wants: readonly string[];
  /** Number of entries and retired keys in the request. */
  readonly gave: number;
  readonly at: number;
}

/** The peer's state in its first answer. The session is abandoned if the peer garbage-collects a tombstone during it. */
interface Terms {
  readonly peer: SyncStateRecord;
  /** This node has not synced since the peer garbage-collected a tombstone, so it has to yield. */
  readonly behind: boolean;
}

/**
 * One anti-entropy exchange, on the side that started it. It descends the digest trees from the root where they differ, compares
 * the versions in each leaf that differs, and transfers only missing values. The peer keeps no state. Requests are limited in
 * size and independent of each other, so several can be in flight. If one is lost, the session cannot complete.
 */
export class Session {
  readonly peer: NodeId;
  readonly number: number;
  readonly #replica: Replica;
  /** Maximum total size of the entries in one request. A single larger entry is still sent. */
  readonly #messageBytesMax: number;
  readonly #push: boolean;
  readonly #pull: boolean;
  /** This node's revision when the session started, and the revision of its last garbage collection. */
  readonly #revision: number;
  readonly #forgotten: number;
  /** Tree nodes that are still to be compared, deepest last. */
  readonly #frontier: number[] = [0];
  readonly #wants: string[] = [];
  readonly #gives: string[] = [];
  /** Keys whose tombstones are active at the peer and retired here. */
  readonly #retired: string[] = [];
  /** Unanswered requests by step. */
  readonly #asked: Map<number, Asked> = new Map();
  /** How many keys to ask for in one request: about as many as fit into an answer. */
  #wantsAtOnce = wantsMax;
  #fetchedBytes = 0;
  /** The steps of unanswered markers. */
  readonly #markers: Set<number> = new Set();
  #step = 0;
  #terms: Terms | undefined;
  /** Whether the peer's last answer shows that it has synced since this node's last garbage collection. */
  #peerTrusted = false;
  /** Set if this node could not store one of the peer's entries, or the peer is left without one of this node's. */
  #unable = false;
  #isPeerIncomplete = false;
  /** Set if one of the peer's entries was not stored here, or not fetched because this node only pushes. */
  #isIncomplete = false;
  /** The oldest value among those entries. */
  oldestMissing: Time | undefined;
  /** The timestamp of the oldest value that the peer has shown and this node did not have. */
  oldestFoundMs: number | undefined;
  /** Whether the peer has said that it lacks values itself. */
  isPeerPartial = false;
  /** The number of values that this node has dropped without a tombstone. */
  discarded = 0;

  constructor(
    parts: { peer: NodeId; number: number; replica: Replica; push: boolean; pull: boolean },
    messageBytesMax: number,
  ) {
    this.peer = parts.peer;
    this.number = parts.number;
    this.#replica = parts.replica;
    this.#push = parts.push;
    this.#pull = parts.pull;
    this.#messageBytesMax = messageBytesMax;
    this.#revision = parts.replica.syncState.revision;
    this.#forgotten = parts.replica.syncState.forgotten;
    parts.replica.trackOldest();
  }

  get inFlight(): number {
    return this.#asked.size;
  }

  get wasUnable(): boolean {
    return this.#unable;
  }

  /** Whether one of the two nodes is known to lack entries, of the other or of a third node. */
  get leavesGaps(): boolean {
    return this.#isIncomplete || this.#isPeerIncomplete || this.isPeerPartial;
  }

  /** Whether there is anything for a further request. */
  get hasWork(): boolean {
    return this.#frontier.length + this.#wants.length + this.#gives.length + this.#retired.length > 0;
  }

  /** Whether this node is fetching more entries than fit into one message. */
  get isCatchingUp(): boolean {
    return !this.#unable && (this.#fetchedBytes > this.#messageBytesMax || this.#wants.length > wantsMax);
  }

  /** When an unanswered request was sent. */
  askedAt(step: number): number | undefined {
    return this.#asked.get(step)?.at;
  }

  request(now: number): SyncRequest {
    const { tree } = this.#replica;
    const nodes = this.#frontier.splice(-digestsMax);
    const compare = nodes.map((node): Digest => ({ node, high: tree.high(node), low: tree.low(node) }));
    const give = this.#takeGives(now);
    const want = this.#wants.splice(-this.#wantsAtOnce);
    const keys = this.#retired.splice(-wantsMax);
    // The peer first retires what it can. It then sends the tombstones that are still too young.
    if (this.#pull) for (const key of keys) this.#wants.push(key);
    const request = {
      ...this.#emptyRequest(),
      compare,
      give,
      want,
      ...(keys.length > 0 && { retired: { keys } }),
    };
    this.#asked.set(this.#step++, { nodes, wants: want, gave: give.length + keys.length, at: now });
    return request;
  }

  /** An empty request. Messages keep their order, so its answer shows that earlier requests without one were lost. */
  marker(): SyncRequest {
    const request = this.#emptyRequest();
    this.#markers.add(this.#step++);
    return request;
  }

  /** The final message, which tells the peer that it now has this node's complete state. `undefined` if it is not needed. */
  finalRequest(): SyncRequest | undefined {
    const { syncState } = this.#replica;
    const terms = this.#terms!;
    if (this.#isPeerIncomplete || !this.#peerTrusted) return undefined;
    // A peer that is only pulled from must learn once that it lacks nothing, or it would keep its tombstones.
    if (!this.#push && terms.peer.heardStore === syncState.store) return undefined;
    if (syncState.forgotten !== this.#forgotten) return undefined;
    if (terms.peer.heardStore === syncState.store && terms.peer.heardRevision >= this.#revision)
      return undefined;
    return { ...this.#emptyRequest(), done: this.#revision, doneTo: terms.peer.revision };
  }

  /** `again`: continue. `done`: nothing is left. `off`: abandon the session. `stale`: ignore the answer. */
  receiveAnswer(answer: SyncAnswer, now: number): "again" | "done" | "off" | "stale" {
    if (answer.session === this.number && this.#markers.delete(answer.step))
      return Math.min(...this.#asked.keys()) < answer.step ? "off" : "stale";
    const asked = this.#asked.get(answer.step);
    if (answer.session !== this.number || asked === undefined || !answer.syncState) return "stale";
    if (!this.#isUnchanged(answer.syncState)) return "off";
    this.#peerTrusted = this.#replica.syncState.trusts(answer.syncState);
    this.#asked.delete(answer.step);
    // A misconfigured or malicious peer must not cause endless requests.
    if (!this.#apply(answer, asked, now)) return "off";
    if (this.hasWork || this.inFlight > 0) return answer.catchingUp && !this.isCatchingUp ? "off" : "again";
    this.#finish();
    return "done";
  }

  /** Returns false if the peer has garbage-collected a tombstone since the session started. */
  #isUnchanged(peer: SyncStateRecord): boolean {
    const { syncState } = this.#replica;
    if (this.#terms !== undefined)
      return this.#terms.peer.store === peer.store && this.#terms.peer.forgotten === peer.forgotten;
    const behind = !syncState.isTrustedBy(this.peer, peer);
    this.#terms = { peer, behind };
    return true;
  }

  /** Applies an answer. Returns whether the session made progress. */
  #apply(answer: SyncAnswer, { nodes, wants, gave }: Asked, now: number): boolean {
    const asked = new Set(nodes);
    const settled = new Set<number>();
    for (const entry of answer.entries)
      if (this.#replica.mergeSynced(entry, this.#peerTrusted, now, false) === "unable") {
        this.#unable = true;
        this.#miss(entry);
      }
    if (answer.partial || answer.catchingUp) this.isPeerPartial = true;
    if (answer.unable) this.#isPeerIncomplete = true;
    for (const entry of answer.entries) this.#fetchedBytes += entryBytes(entry);
    const served = Math.min(answer.wantsServed, wants.length);
    this.#wants.push(...wants.slice(served));
    if (served < wants.length) this.#wantsAtOnce = Math.max(1, served);
    else if (served >= this.#wantsAtOnce) this.#wantsAtOnce = Math.min(wantsMax, 2 * served);
    for (const node of answer.same) if (asked.has(node)) settled.add(node);
    const deeper: number[] = [];
    for (const children of answer.children)
      if (asked.has(children.node) && children.digests.length === 2 * fanout) {
        settled.add(children.node);
        this.#descend(children, deeper);
      }
    for (const leaf of answer.leaves)
      if (asked.has(leaf.node)) {
        settled.add(leaf.node);
        this.#compareLeaf(leaf, now);
      }
    this.#frontier.push(...nodes.filter((node) => !settled.has(node)));
    for (const node of deeper) this.#frontier.push(node);
    return settled.size + served + gave > 0;
  }

  #descend({ node, digests }: Children, deeper: number[]): void {
    const { tree } = this.#replica;
    if (tree.isLeaf(node)) return;
    const first = tree.firstChild(node);
    for (let i = 0; i < fanout; i++)
      if (!tree.equals(first + i, digests[2 * i]!, digests[2 * i + 1]!)) deeper.push(first + i);
  }

  #compareLeaf({ node, versions }: Leaf, now: number): void {
    const replica = this.#replica;
    const there = new Set<string>();
    for (const version of versions) {
      there.add(version.key);
      if (version.deleted && this.#wouldBeRefused(version.key)) this.#yield(version.key, version);
      const verdict = replica.judge(version, this.#peerTrusted, now);
      if (replica.hasRetired(version)) {
        this.#retired.push(version.key);
        if (verdict === "wanted" && !this.#pull) this.#miss(version);
      } else if (verdict === "wanted") this.#want(version);
      if (verdict === "older") this.#give(version.key);
    }
    for (const key of [...replica.keysOf(node)]) {
      if (there.has(key)) continue;
      if (this.#wouldBeRefused(key)) this.#yield(key);
      else if (!replica.retire(key, now)) this.#give(key);
    }
  }

  #give(key: string): void {
    if (this.#push) this.#gives.push(key);
    else this.#isPeerIncomplete = true;
  }

  #want(version: Version): void {
    if (!version.deleted) this.oldestFoundMs = Math.min(version.wallMs, this.oldestFoundMs ?? version.wallMs);
    if (this.#pull) this.#wants.push(version.key);
    else this.#miss(version);
  }

  #miss(version: Version): void {
    this.#isIncomplete = true;
    if (!version.deleted && compareTimes(version, this.oldestMissing ?? version) <= 0)
      this.oldestMissing = version;
  }

  #yield(key: string, tombstone?: Version): void {
    if (!tombstone || compareEntries(tombstone, this.#replica.get(key)!) < 0) this.discarded++;
    this.#replica.yield(key);
  }

  /** Whether the peer may have deleted this key and garbage-collected the tombstone since this node last synced. */
  #wouldBeRefused(key: string): boolean {
    const { peer, behind } = this.#terms!;
    const entry = this.#replica.get(key);
    if (!behind || entry === undefined || entry.deleted) return false;
    return compareTimes(entry, horizonOf(peer)) <= 0;
  }

  #finish(): void {
    const { peer, behind } = this.#terms!;
    // Another node may have brought back an old value to a leaf that was already compared.
    if (behind && this.#replica.tookUpTo(horizonOf(peer))) return;
    if (!this.#isIncomplete) this.#replica.completeSync(this.peer, peer, peer.revision);
  }

  #takeGives(now: number): Entry[] {
    const taken: Entry[] = [];
    let bytes = 0;
    while (this.#gives.length > 0) {
      const entry = this.#replica.toSend(this.#gives.at(-1)!, now);
      bytes += entry ? entryBytes(entry) : 0;
      if (bytes > this.#messageBytesMax && taken.length > 0) break;
      this.#gives.pop();
      if (entry) taken.push(entry);
    }
    return taken;
  }

  #emptyRequest(): SyncRequest {
    return {
      session: this.number,
      step: this.#step,
      syncState: this.#replica.syncState.describeTo(this.peer),
      push: this.#push,
      pull: this.#pull,
      compare: [],
      give: [],
      want: [],
      done: 0,
      doneTo: 0,
    };
  }
}

function horizonOf(peer: SyncStateRecord): Time {
  return { wallMs: peer.horizonWallMs, logical: peer.horizonLogical };
}

/** Answers a request from the replica's current state. No state is kept between requests. */
export function answerRequest(
  request: SyncRequest,
  from: NodeId,
  parts: { readonly replica: Replica; readonly messageBytesMax: number },
  now: number,
): SyncAnswer {
  const { replica, messageBytesMax } = parts;
  const trusted = request.syncState !== undefined && replica.syncState.trusts(request.syncState);
  for (const key of request.retired?.keys.slice(0, wantsMax) ?? []) replica.retire(key, now);
  const entries: Entry[] = [];
  let unable = false;
  for (const given of request.push ? request.give : []) {
    const merged = replica.mergeSynced(given, trusted, now);
    if (merged === "unable") unable = true;
    // Return the newer entry at once, for example a tombstone that was just activated.
    if (merged !== "older" || !request.pull) continue;
    const better = replica.toSend(given.key, now);
    if (better && compareEntries(better, given) > 0) entries.push(better);
  }
  let bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
  let wantsServed = 0;
  for (const key of request.want.slice(0, wantsMax)) {
    const entry = request.pull ? replica.toSend(key, now) : undefined;
    bytes += entry ? entryBytes(entry) : 0;
    if (bytes > messageBytesMax && wantsServed > 0) break;
    wantsServed++;
    if (entry) entries.push(entry);
  }
  return {
    session: request.session,
    step: request.step,
    ...compareNodes(request.compare, replica, messageBytesMax - bytes, entries.length > 0),
    entries,
    wantsServed,
    unable,
    // Read last, because merging may have changed the sync state.
    syncState: replica.syncState.describeTo(from),
  };
}

/** Compares as many tree nodes as fit into the answer, and at least one if the answer is otherwise empty. */
function compareNodes(
  compare: readonly Digest[],
  replica: Replica,
  room: number,
  mayBeNone: boolean,
): Pick<SyncAnswer, "children" | "leaves" | "same"> {
  const { tree } = replica;
  const children: Children[] = [];
  const leaves: Leaf[] = [];
  const same: number[] = [];
  let left = room;
  for (const { node, high, low } of compare.slice(0, digestsMax)) {
    if (node >= tree.size) continue;
    if (tree.equals(node, high, low)) {
      same.push(node);
      continue;
    }
    const none = children.length + leaves.length === 0 && !mayBeNone;
    if (!tree.isLeaf(node)) {
      left -= fanout * 8;
      if (left < 0 && !none) continue;
      const first = tree.firstChild(node);
      const digests: number[] = [];
      for (let i = first; i < first + fanout; i++) digests.push(tree.high(i), tree.low(i));
      children.push({ node, digests });
    } else {
      const versions = replica.versionsOf(node);
      const bytes = versions.reduce((sum, { key }) => sum + key.length * 3 + 32, 0);
      if (left < bytes && !none) continue;
      left -= bytes;
      leaves.push({ node, versions });
    }
  }
  return { children, leaves, same };
}
