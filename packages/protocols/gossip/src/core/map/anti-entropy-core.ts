import { type Core, type Effect, Patience } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { SyncAnswer, SyncRequest } from "../../gen/replica.ts";
import type { MapSettings } from "../../options.ts";
import { type Links, noLinks, replyMsOf, watchProgress } from "../links.ts";
import { answerRequest } from "./answer.ts";
import { unpacked } from "./context.ts";
import { ContextSchedule } from "./context-sync.ts";
import { DoubtPauses } from "./doubt-pauses.ts";
import type { Replica } from "./replica.ts";
import { Session } from "./session.ts";
import { SyncPartners, type SyncPartnersOptions } from "./sync-partners.ts";

export type SyncMessage =
  | { readonly $case: "request"; readonly value: SyncRequest }
  | { readonly $case: "answer"; readonly value: SyncAnswer };

export interface AntiEntropyOptions
  extends SyncPartnersOptions,
    Pick<MapSettings<never>, "intervalMs" | "answerTimeoutMs" | "messageBytesMax" | "certificateMs"> {
  readonly links?: Links;
}

/** Answers have repeatedly come too late, last from this peer. */
export interface SlowPeer {
  readonly type: "slow";
  readonly peer: NodeId;
}

type OutEffect = Effect<SyncMessage, never, SlowPeer>;

/** The number of requests in flight: at first, at least and at most. */
const windowFirst = 8;
const windowMin = 2;
const windowMax = 32;
/** The requests in flight, or their answers, must fit into the transport's outbox. */
const windowBytesMax = 2 * 2 ** 20;
/** How often moving data extends the wait for one answer. */
const extensionsMax = 64;
/** No measurement lengthens the wait beyond this many timeouts, because it may include a pause of either node. */
const timeoutsMax = 32;
const expiredMax = 64;
/** For this many intervals after it was unable to store an entry, a node tells its peers not to rely on it. */
const partialIntervals = 32;

/**
 * Anti-entropy (Demers et al. 1987, section 1.3): in every interval, a node and one of its peers make their replicas equal. Every
 * write eventually reaches all nodes, even if messages are lost.
 */
export class AntiEntropyCore implements Core<SyncMessage, never, SlowPeer> {
  readonly #options: AntiEntropyOptions;
  readonly #replica: Replica;
  readonly #partners: SyncPartners;
  readonly #contexts: ContextSchedule;
  readonly #pauses: DoubtPauses;
  #session: Session | undefined;
  #sessionEnds = Number.POSITIVE_INFINITY;
  /** When to find out whether a request was lost, so that a long time limit does not delay the next sync. */
  #markAt = Number.POSITIVE_INFINITY;
  #nextAt: number;
  readonly #links: Links;
  readonly #patience: Patience;
  /** The time limits of sessions that have expired. Only a late answer lengthens the limit, so a peer that is down does not. */
  readonly #expired: Map<number, number> = new Map();
  #window = windowFirst;
  /** How long the session's fastest and slowest answers took. */
  #fastestMs = Number.POSITIVE_INFINITY;
  #slowestMs = 0;
  #hasProgressed: (() => boolean) | undefined;
  /** The last session number. Starts at random, so that replies from before a restart do not match. */
  #sessions: number;
  readonly #effects: OutEffect[] = [];
  readonly #counts = { begun_total: 0, completed_total: 0, abandoned_total: 0, answered_total: 0 };

  constructor(options: AntiEntropyOptions, replica: Replica, startAt: number) {
    this.#options = options;
    this.#replica = replica;
    this.#partners = new SyncPartners(options);
    this.#nextAt = startAt;
    this.#links = options.links ?? noLinks;
    this.#patience = new Patience(options.answerTimeoutMs, timeoutsMax * options.answerTimeoutMs);
    this.#contexts = new ContextSchedule(options);
    this.#pauses = new DoubtPauses(options.intervalMs);
    this.#sessions = replica.opening % 2 ** 32;
  }

  get deadline(): number {
    return this.#session ? Math.min(this.#sessionEnds, this.#markAt) : this.#nextAt;
  }

  advance(now: number): void {
    if (now >= this.#sessionEnds) this.#timedOut(this.#session!, now);
    if (this.#session && now >= this.#markAt) this.#mark(this.#session, now);
    if (!this.#session && now >= this.#nextAt) this.#begin(now);
  }

  receive(from: NodeId, message: SyncMessage, now: number): void {
    if (message.$case === "answer") this.#answered(from, message.value, now);
    else if (message.value.grant) this.#granted(message.value);
    else this.#answer(from, message.value, now);
  }

  /** Whether the message is routine traffic: this node prefers its neighbors, and two equal replicas would send it. */
  isUpkeep({ $case, value }: SyncMessage): boolean {
    const lists =
      $case === "request"
        ? [value.give, value.want, value.ask]
        : [value.children, value.leaves, value.entries];
    const isRoot = ({ node }: { readonly node: number }): boolean => node === 0;
    const isIdle =
      lists.every(({ length }) => length === 0) &&
      !value.verdicts &&
      value.contexts.every(isRoot) &&
      ($case === "answer" || value.compare.every(isRoot));
    return isIdle && this.#partners.prefersNeighbors;
  }

  drain(): readonly OutEffect[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }

  #begin(now: number): void {
    const { random, intervalMs, mode, messageBytesMax } = this.#options;
    // Randomized, so that nodes that started together do not stay in step.
    this.#nextAt = now + intervalMs * (0.75 + random.float() / 2);
    const peer = this.#partners.next(this.#pauses.pausedAt(now));
    if (peer === undefined) return;
    this.#counts.begun_total++;
    const parts = {
      peer,
      number: ++this.#sessions,
      replica: this.#replica,
      readsContext: this.#contexts.isDue(now),
    };
    this.#session = new Session({ ...parts, push: mode !== "pull", pull: mode !== "push" }, messageBytesMax);
    this.#ask(this.#session, now);
  }

  #ask(session: Session, now: number): void {
    this.#markAt = now + this.#options.answerTimeoutMs;
    this.#wait(session, now);
    const window = Math.min(this.#window, windowBytesMax / this.#options.messageBytesMax);
    while (session.hasWork && session.inFlight < window)
      this.#send(session.peer, { $case: "request", value: session.request(now) });
  }

  #wait({ peer }: Session, now: number): void {
    const ms = Math.max(
      this.#patience.ms,
      2 * this.#slowestMs,
      replyMsOf(this.#links(peer), this.#fastestMs),
    );
    this.#sessionEnds = now + Math.min(ms, timeoutsMax * this.#options.answerTimeoutMs);
  }

  #mark(session: Session, now: number): void {
    this.#markAt = now + this.#options.answerTimeoutMs;
    this.#send(session.peer, { $case: "request", value: session.marker() });
  }

  #timedOut(session: Session, now: number): void {
    if (this.#hasProgressed?.()) return this.#wait(session, now);
    this.#expired.set(session.number, this.#patience.ms);
    if (this.#expired.size > expiredMax) this.#expired.delete(this.#expired.keys().next().value!);
    this.#abandon(now);
  }

  #answeredLate(peer: NodeId, session: number): void {
    const limitMs = this.#expired.get(session);
    this.#expired.delete(session);
    if (limitMs !== undefined && this.#patience.expired(limitMs)) this.#effects.push({ type: "slow", peer });
  }

  /** The window grows until the answers begin to wait for each other. */
  #measure(tookMs: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    this.#slowestMs = Math.max(this.#slowestMs, tookMs);
    const hasWaited = tookMs > 1.5 * this.#fastestMs + this.#options.answerTimeoutMs / 4;
    this.#window = Math.max(windowMin, Math.min(windowMax, this.#window + (hasWaited ? -1 : 1)));
  }

  #answered(from: NodeId, answer: SyncAnswer, now: number): void {
    const session = this.#session;
    if (session?.number !== answer.session) return this.#answeredLate(from, answer.session);
    if (from !== session.peer) return;
    const askedAt = session.askedAt(answer.step) ?? now;
    const verdict = session.receiveAnswer(answer, now);
    if (verdict === "stale") return;
    this.#measure(now - askedAt);
    if (verdict === "again") {
      // Only an answer shows that the peer has opened this map. Before that, moving data means nothing.
      this.#hasProgressed = watchProgress(this.#links, from, extensionsMax);
      return this.#ask(session, now);
    }
    if (verdict === "off") return this.#abandon(now);
    for (const value of session.grants()) this.#send(from, { $case: "request", value });
    if (!session.leavesGaps) this.#partners.succeeded();
    this.#pauses.completed(from, answer.syncState!.opening, session.hasDoubts, now);
    this.#counts.completed_total++;
    this.#patience.succeeded(this.#slowestMs);
    this.#end(now);
  }

  #answer(from: NodeId, request: SyncRequest, now: number): void {
    this.#counts.answered_total++;
    this.#partners.asked();
    if (request.syncState) this.#pauses.asked(from, request.syncState.opening);
    const { messageBytesMax, intervalMs } = this.#options;
    const answer = answerRequest(request, { peer: from, replica: this.#replica, messageBytesMax }, now);
    if (this.#session?.isCatchingUp) answer.catchingUp = true;
    if (now - this.#replica.unableAt < partialIntervals * intervalMs) answer.partial = true;
    this.#send(from, { $case: "answer", value: answer });
  }

  #granted({ grant, syncState }: SyncRequest): void {
    if (syncState && grant?.to === this.#replica.opening)
      this.#replica.adopt(unpacked(grant.runs), syncState);
  }

  #abandon(now: number): void {
    this.#counts.abandoned_total++;
    this.#end(now);
  }

  #end(now: number): void {
    this.#contexts.ended(this.#session!.contextBytes, this.#session!.hasAdopted, now);
    this.#session = undefined;
    this.#hasProgressed = undefined;
    this.#window = windowFirst;
    this.#fastestMs = Number.POSITIVE_INFINITY;
    this.#slowestMs = 0;
    this.#sessionEnds = Number.POSITIVE_INFINITY;
  }

  #send(to: NodeId, message: SyncMessage): void {
    this.#effects.push({ type: "send", to, message });
  }
}
