import type { NodeId } from "@coterie/ports";
import type {
  Children,
  ContextQuery,
  Digest,
  Entry,
  Leaf,
  SyncAnswer,
  SyncRequest,
  SyncState,
  Verdicts,
  Version,
} from "../../gen/replica.ts";
import { wantsMax } from "./answer.ts";
import { packed, type Run } from "./context.ts";
import { ContextSync, runBytes } from "./context-sync.ts";
import { entryBytes, noValue, versionOf } from "./entry.ts";
import { digestsMax, fanout } from "./merkle.ts";
import type { Replica } from "./replica.ts";

/** What an unanswered request has asked for. */
interface Asked {
  readonly nodes: readonly number[];
  readonly wants: readonly string[];
  readonly queries: readonly ContextQuery[];
  /** Number of entries, verdicts and retired keys in the request. */
  readonly gave: number;
  readonly at: number;
}

/**
 * One anti-entropy exchange, on the side that started it. It descends the digest trees from the root where they differ, compares
 * the versions in each leaf that differs, and transfers only missing values. The peer keeps no state. Requests are limited in
 * size and independent of each other, so several can be in flight. If one is lost, the session cannot complete.
 *
 * Both contexts and counts are read before the entries are compared. So a node that has stored or overruled every entry of the
 * other may add what was read.
 */
export class Session {
  readonly peer: NodeId;
  readonly number: number;
  readonly #replica: Replica;
  /** Maximum total size of the entries in one request. A single larger entry is still sent. */
  readonly #messageBytesMax: number;
  readonly #push: boolean;
  readonly #pull: boolean;
  /** The number of this node's writes when the session started. */
  readonly #count: number;
  readonly #contexts: ContextSync | undefined;
  /** Tree nodes that are still to be compared, deepest last. */
  readonly #frontier: number[] = [0];
  readonly #wants: string[] = [];
  /** Keys whose entries the peer lacks. A node that only pulls asks about their values instead. */
  readonly #gives: string[] = [];
  readonly #verdicts: Verdicts = { gone: [], doubtful: [] };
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
  /** The peer's state in its first answer. */
  #first: SyncState | undefined;
  /** How many of this node's writes the peer's context has without a gap. */
  #knownCount = 0;
  /** Set if this node could not store one of the peer's entries. */
  #unable = false;
  /** Set if the peer is left without one of this node's entries. */
  #isPeerIncomplete = false;
  /** Set if one of the peer's entries was not stored here, or not fetched because this node only pushes. */
  #isIncomplete = false;
  /** Whether the peer has said that it lacks values itself. */
  #isPeerPartial = false;
  /** Whether the session has ended with every entry of the peer stored or overruled. */
  hasAdopted = false;
  /** Whether one of the two nodes has doubted a value of the other. */
  hasDoubts = false;

  constructor(
    parts: {
      peer: NodeId;
      number: number;
      replica: Replica;
      push: boolean;
      pull: boolean;
      readsContext: boolean;
    },
    messageBytesMax: number,
  ) {
    this.peer = parts.peer;
    this.number = parts.number;
    this.#replica = parts.replica;
    this.#push = parts.push;
    this.#pull = parts.pull;
    this.#messageBytesMax = messageBytesMax;
    this.#count = parts.replica.count;
    this.#contexts = parts.readsContext ? new ContextSync(parts.replica.context) : undefined;
  }

  get inFlight(): number {
    return this.#asked.size;
  }

  /** About how many bytes the contexts have taken. Undefined if the session does not compare them. */
  get contextBytes(): number | undefined {
    return this.#contexts?.bytes;
  }

  /** Whether one of the two nodes is known to lack entries, of the other or of a third node. */
  get leavesGaps(): boolean {
    return this.#isIncomplete || this.#isPeerIncomplete || this.#isPeerPartial;
  }

  /** Whether there is anything for a further request. */
  get hasWork(): boolean {
    if (this.#contexts?.isReading) return this.#contexts.hasWork;
    const { gone, doubtful } = this.#verdicts;
    const lists = [this.#frontier, this.#wants, this.#gives, this.#retired, gone, doubtful];
    return lists.some(({ length }) => length > 0);
  }

  /** Whether this node is fetching more than fits into one message. */
  get isCatchingUp(): boolean {
    return !this.#unable && (this.#fetchedBytes > this.#messageBytesMax || this.#wants.length > wantsMax);
  }

  /** When an unanswered request was sent. */
  askedAt(step: number): number | undefined {
    return this.#asked.get(step)?.at;
  }

  request(now: number): SyncRequest {
    const { tree } = this.#replica;
    // The first request has both roots, because one answer is usually enough for the contexts.
    const nodes = this.#contexts?.isReading && this.#step > 0 ? [] : this.#frontier.splice(-digestsMax);
    const queries = this.#contexts?.takeQueries() ?? [];
    const compare = nodes.map((node): Digest => ({ node, high: tree.high(node), low: tree.low(node) }));
    const shown = this.#takeGives(now);
    const gone = this.#verdicts.gone.splice(-wantsMax);
    const doubtful = this.#verdicts.doubtful.splice(-wantsMax);
    const want = this.#wants.splice(-this.#wantsAtOnce);
    const keys = this.#retired.splice(-wantsMax);
    // The peer first retires what it can. It then sends the tombstones that are still too young.
    if (this.#pull) for (const key of keys) this.#wants.push(key);
    const request = {
      ...this.#emptyRequest(),
      compare,
      contexts: queries,
      [this.#push ? "give" : "ask"]: shown,
      want,
      ...(keys.length > 0 && { retired: { keys } }),
      ...(gone.length + doubtful.length > 0 && { verdicts: { gone, doubtful } }),
    };
    const gave = shown.length + keys.length + gone.length + doubtful.length;
    this.#asked.set(this.#step++, { nodes, wants: want, queries, gave, at: now });
    return request;
  }

  /** An empty request. Messages keep their order, so its answer shows that earlier requests without one were lost. */
  marker(): SyncRequest {
    const request = this.#emptyRequest();
    this.#markers.add(this.#step++);
    return request;
  }

  /** The final messages, with the parts of this node's context that the peer lacks and may now add. */
  grants(): SyncRequest[] {
    if (this.#isPeerIncomplete) return [];
    const runs: Run[] = [...(this.#contexts?.surplus ?? [])];
    if (this.#knownCount < this.#count) runs.push([this.#replica.opening, 0, this.#count]);
    if (runs.length === 0) return [];
    const to = this.#first!.opening;
    const pages = packed(runs, Math.max(64, this.#messageBytesMax / (2 * runBytes)));
    return Array.from(pages, (page) => ({ ...this.#emptyRequest(), grant: { to, runs: page } }));
  }

  /** `again`: continue. `done`: nothing is left. `off`: abandon the session. `stale`: ignore the answer. */
  receiveAnswer(answer: SyncAnswer, now: number): "again" | "done" | "off" | "stale" {
    if (answer.session === this.number && this.#markers.delete(answer.step))
      return Math.min(...this.#asked.keys()) < answer.step ? "off" : "stale";
    const asked = this.#asked.get(answer.step);
    if (answer.session !== this.number || asked === undefined || !answer.syncState) return "stale";
    this.#first ??= answer.syncState;
    // A peer that has restarted may have lost entries that its context had.
    if (answer.syncState.opening !== this.#first.opening) return "off";
    this.#knownCount = answer.knownCount;
    this.#asked.delete(answer.step);
    // A misconfigured or malicious peer must not cause endless requests.
    if (!this.#apply(answer, asked, now)) return "off";
    if (this.hasWork || this.inFlight > 0) return answer.catchingUp && !this.isCatchingUp ? "off" : "again";
    if (!this.#isIncomplete) this.#adopt(this.#first, answer.syncState);
    return "done";
  }

  #adopt({ opening, count }: SyncState, peer: SyncState): void {
    this.#replica.adopt([[opening, 0, count]], peer);
    if (this.#contexts) this.#replica.adopt(this.#contexts.theirs.runs(), peer);
    this.hasAdopted = true;
  }

  /** Applies an answer. Returns whether the session made progress. */
  #apply(answer: SyncAnswer, { nodes, wants, queries, gave }: Asked, now: number): boolean {
    const contexts = this.#contexts;
    if (contexts && queries.length > 0) {
      const { bytes } = contexts;
      if (!contexts.receive(queries, answer.contexts)) return false;
      this.#fetchedBytes += contexts.bytes - bytes;
      // An equal root is a comparison with this node's state at the request, and the surplus was read after that.
      if (
        contexts.isReading ||
        nodes.length === 0 ||
        (answer.same.length > 0 && contexts.surplus.length > 0)
      ) {
        this.#frontier.push(...nodes);
        return true;
      }
    }
    const asked = new Set(nodes);
    const settled = new Set<number>();
    if (answer.verdicts) this.#replica.obey(answer.verdicts, this.peer, now);
    if (answer.verdicts?.doubtful.length) this.hasDoubts = true;
    for (const entry of answer.entries) {
      const merged = this.#replica.mergeSynced(entry, now);
      if (merged === "gone" || merged === "doubtful") this.#verdicts[merged].push(versionOf(entry));
      if (merged === "doubtful") this.hasDoubts = true;
      if (merged === "unable" || merged === "doubtful") this.#unable = this.#isIncomplete = true;
    }
    if (answer.partial || answer.catchingUp) this.#isPeerPartial = true;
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
      const judged = replica.judge(version, now);
      if (replica.hasRetired(version)) this.#retired.push(version.key);
      else if (judged === "wanted") this.#want(version);
      else if (judged === "gone") this.#verdicts.gone.push(version);
      else if (judged === "older") this.#give(version.key);
    }
    for (const key of [...replica.keysOf(node)])
      if (!there.has(key) && !replica.retire(key, now)) this.#give(key);
  }

  #give(key: string): void {
    if (!this.#push) this.#isPeerIncomplete = true;
    if (this.#push || !this.#replica.get(key)!.deleted) this.#gives.push(key);
  }

  #want({ key }: Version): void {
    if (this.#pull) this.#wants.push(key);
    else this.#isIncomplete = true;
  }

  #takeGives(now: number): Entry[] {
    const taken: Entry[] = [];
    let bytes = 0;
    while (this.#gives.length > 0) {
      const whole = this.#replica.toSend(this.#gives.at(-1)!, now);
      const entry = whole && !this.#push ? { ...whole, value: noValue } : whole;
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
      syncState: this.#replica.describe(),
      push: this.#push,
      pull: this.#pull,
      compare: [],
      give: [],
      want: [],
      ask: [],
      contexts: [],
    };
  }
}
