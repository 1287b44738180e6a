import type { Core, Effect, NodeId, Random } from "@coterie/host";
import type { SyncAnswer, SyncRequest } from "../../gen/replica.ts";
import type { MapSettings } from "../../options.ts";
import { samplePeers } from "../peers.ts";
import type { Replica } from "./replica.ts";
import { answerRequest, Session } from "./session.ts";

export type SyncMessage =
  | { readonly $case: "request"; readonly value: SyncRequest }
  | { readonly $case: "answer"; readonly value: SyncAnswer };

export interface AntiEntropyOptions
  extends Pick<MapSettings<never>, "peers" | "mode" | "intervalMs" | "answerTimeoutMs" | "messageBytesMax"> {
  readonly id: NodeId;
  readonly random: Random;
}

type OutEffect = Effect<SyncMessage, never, never>;

/**
 * Anti-entropy (Demers et al. 1987, section 1.3): in every interval, a node and a random peer make their replicas equal. Every
 * write eventually reaches all nodes, even if messages are lost.
 */
export class AntiEntropyCore implements Core<SyncMessage, never, never> {
  readonly #options: AntiEntropyOptions;
  readonly #replica: Replica;
  #session: Session | undefined;
  #sessionEnds = Number.POSITIVE_INFINITY;
  #nextAt: number;
  /** The last session number. Starts at this epoch's first revision, so that replies from before a restart never match. */
  #sessions: number;
  readonly #effects: OutEffect[] = [];
  readonly #counts = { begun_total: 0, completed_total: 0, abandoned_total: 0, answered_total: 0 };

  constructor(options: AntiEntropyOptions, replica: Replica, startAt: number) {
    this.#options = options;
    this.#replica = replica;
    this.#nextAt = startAt;
    this.#sessions = replica.syncState.began;
  }

  get lastSession(): number {
    return this.#sessions;
  }

  get deadline(): number {
    return Math.min(this.#nextAt, this.#sessionEnds);
  }

  advance(now: number): void {
    if (now >= this.#sessionEnds) this.#abandon();
    if (now >= this.#nextAt) this.#begin(now);
  }

  receive(from: NodeId, message: SyncMessage, now: number): void {
    if (message.$case === "answer") this.#answered(from, message.value, now);
    else if (message.value.done > 0) this.#finished(from, message.value);
    else this.#answer(from, message.value, now);
  }

  drain(): readonly OutEffect[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }

  #begin(now: number): void {
    const { peers, id, random, intervalMs, mode, messageBytesMax } = this.#options;
    // Randomized, so that nodes that started together do not stay in step.
    this.#nextAt = now + intervalMs * (0.75 + random.float() / 2);
    if (this.#session) this.#abandon();
    const [peer] = samplePeers(peers, 1, id, random);
    if (peer === undefined) return;
    this.#counts.begun_total++;
    const parts = { peer, number: ++this.#sessions, replica: this.#replica };
    this.#session = new Session({ ...parts, push: mode !== "pull", pull: mode !== "push" }, messageBytesMax);
    this.#ask(this.#session, now);
  }

  #ask(session: Session, now: number): void {
    this.#sessionEnds = now + this.#options.answerTimeoutMs;
    this.#send(session.peer, { $case: "request", value: session.request(now) });
  }

  #answered(from: NodeId, answer: SyncAnswer, now: number): void {
    const session = this.#session;
    if (session === undefined || from !== session.peer) return;
    const verdict = session.receiveAnswer(answer, now);
    if (verdict === "stale") return;
    if (verdict === "again") return this.#ask(session, now);
    if (verdict === "off") return this.#abandon();
    const finalRequest = session.finalRequest();
    if (finalRequest) this.#send(from, { $case: "request", value: finalRequest });
    this.#counts.completed_total++;
    this.#end();
  }

  #answer(from: NodeId, request: SyncRequest, now: number): void {
    this.#counts.answered_total++;
    const parts = { replica: this.#replica, messageBytesMax: this.#options.messageBytesMax };
    this.#send(from, { $case: "answer", value: answerRequest(request, from, parts, now) });
  }

  /** The peer reports that this node now has the peer's complete state. Ignored if the peer does not trust this node. */
  #finished(from: NodeId, { syncState, done, doneTo }: SyncRequest): void {
    if (doneTo < this.#replica.syncState.began) return;
    if (syncState && this.#replica.syncState.isTrustedBy(from, syncState))
      this.#replica.completeSync(from, syncState, done);
  }

  #abandon(): void {
    this.#counts.abandoned_total++;
    this.#end();
  }

  #end(): void {
    this.#session = undefined;
    this.#sessionEnds = Number.POSITIVE_INFINITY;
  }

  #send(to: NodeId, message: SyncMessage): void {
    this.#effects.push({ type: "send", to, message });
  }
}
