import type { NodeId } from "@coterie/ports";
import type { Message, Token, Turn } from "../gen/mutex.ts";
import type { Algorithm, MutexCoreOptions, MutexEffect } from "./mutex-core.ts";

export interface TokenRingOptions extends MutexCoreOptions {
  /** The latest generation of the token that this node had joined before its restart; 0 for none. */
  readonly joined: number;
  /** How long a node keeps the token if it does not want the lock. */
  readonly hopIntervalMs: number;
  /** How long the token may stay unseen before it is considered lost. */
  readonly lostAfterMs: number;
}

/** The token with its turn. Each turn belongs to only one node. */
interface HeldToken {
  readonly turn: Turn;
  readonly ring: readonly NodeId[];
}

function isLater(one: Turn, other: Turn): boolean {
  return one.generation !== other.generation ? one.generation > other.generation : one.hop > other.hop;
}

/**
 * A token is passed round, and the node that has it may take the lock. If a majority of nodes has not seen the token for a
 * while, they create a new token of the next generation, which is passed among the nodes that are up. A node that was paused or
 * disconnected may still have the old token. It learns that it is no longer the only holder when the new token arrives.
 */
export class TokenRingCore implements Algorithm {
  readonly #options: TokenRingOptions;
  readonly #others: readonly NodeId[];
  /** The latest generation that this node has joined, and the latest generation recorded on disk. */
  #joined: number;
  #stored: number;
  /** Tokens up to this generation are void. After a restart, a node does not know which turns it had before. */
  #void: number;
  #lastTurn: Turn = { generation: 0, hop: 0 };
  #token: HeldToken | undefined;
  #isInside = false;
  #wantsLock = false;
  /** The token sent to the next node, until the next node has confirmed it. */
  #inTransit: { readonly token: HeldToken; readonly to: NodeId; readonly resendAt: number } | undefined;
  /** Nodes that have asked for the token, and may not be in its ring. */
  readonly #newcomers: Set<NodeId> = new Set();
  /** The generation that this node proposes, and the nodes that join it; 0 if this node is not looking for the token. */
  #proposed = 0;
  readonly #joining: Set<NodeId> = new Set();
  /** The node that proposed the latest generation that this node has joined. */
  #joinedFor: NodeId | undefined;
  #latest: number;
  #seenAt = Number.NEGATIVE_INFINITY;
  /** When this node passes the token on or starts to look for it. */
  #wakeAt = Number.NEGATIVE_INFINITY;
  /** When a holder last sent a heartbeat. The token carries this from node to node, as a duration. */
  #heartbeatAt = 0;
  /** When this node next asks to be added to the ring. */
  #askAt = Number.POSITIVE_INFINITY;
  /** The nodes that may have held the lock since before this node's start. */
  readonly #mayHold: Set<NodeId>;
  #startedAt: number | undefined;
  #effects: MutexEffect[] = [];
  sent = 0;

  constructor(options: TokenRingOptions) {
    const { id, nodes, joined } = options;
    this.#options = options;
    this.#others = nodes.filter((node) => node !== id);
    this.#mayHold = new Set(this.#others);
    this.#joined = joined;
    this.#stored = joined;
    this.#void = joined;
    this.#latest = joined;
  }

  get deadline(): number {
    return Math.min(this.#wakeAt, this.#askAt, this.#inTransit?.resendAt ?? Number.POSITIVE_INFINITY);
  }

  enter(now: number): void {
    this.#wantsLock = true;
    if (this.#token) this.#use(now);
    // A node that has just started may have missed the creation of the token.
    else if (this.#lastTurn.generation === 0) this.#askSoon(now);
  }

  leave(now: number): void {
    this.#wantsLock = false;
    if (this.#isInside) this.#pass(now);
    this.#isInside = false;
  }

  advance(now: number): void {
    if (this.#inTransit && now >= this.#inTransit.resendAt)
      this.#sendToken(this.#inTransit.token, this.#inTransit.to, now);
    if (now >= this.#askAt) this.#askForAdmission(now);
    if (now < this.#wakeAt) return;
    if (this.#isInside) this.#sendHeartbeat(now);
    else if (this.#token) this.#pass(now);
    else if (this.#isTooYoung(now)) this.#askAtStart(now);
    else this.#seek(now);
  }

  meet(node: NodeId, hasRestarted: boolean, now: number): void {
    if (this.#isTooYoung(now)) this.#send(node, { $case: "started", value: true });
    if (!hasRestarted) return;
    this.#joining.delete(node);
    // The earlier process may have taken this turn. With a new disk, the node would take it again.
    if (this.#inTransit?.to === node) this.#inTransit = undefined;
  }

  receive(from: NodeId, { kind }: Message, now: number): void {
    if (kind === undefined || !this.#others.includes(from)) return;
    if (kind.$case === "token") this.#onToken(from, kind.value, now);
    else if (kind.$case === "taken") this.#onTaken(kind.value);
    else if (kind.$case === "seek") this.#onSeek(from, kind.value, now);
    else if (kind.$case === "join") this.#onJoin(from, kind.value, now);
    else if (kind.$case === "seen") this.#onSeen(from, kind.value, now);
    else if (kind.$case === "admit") this.#newcomers.add(from);
    else if (kind.$case === "started") this.#onStarted(from, kind.value, now);
    if (this.#lastTurn.generation < this.#latest) this.#askSoon(now);
  }

  // --- The start --------------------------------------------------------------------------------------------------------

  /**
   * Whether this node has run too briefly to miss the token. It then neither proposes nor joins a new one, unless all other nodes
   * have had no token since their own start.
   */
  #isTooYoung(now: number): boolean {
    this.#startedAt ??= now;
    return (
      this.#mayHold.size > 0 &&
      this.#seenAt === Number.NEGATIVE_INFINITY &&
      now < this.#startedAt + this.#options.lostAfterMs
    );
  }

  #askAtStart(now: number): void {
    this.#wakeAt = now + this.#options.resendIntervalMs;
    for (const to of this.#mayHold) this.#send(to, { $case: "started", value: true });
  }

  #onStarted(from: NodeId, isAsking: boolean, now: number): void {
    if (isAsking && this.#lastTurn.generation > 0) this.#newcomers.add(from);
    else if (isAsking) this.#send(from, { $case: "started", value: false });
    if (!this.#isTooYoung(now)) return;
    this.#mayHold.delete(from);
    if (this.#mayHold.size === 0) this.#wakeAt = now;
  }

  // --- The token goes round ---------------------------------------------------------------------------------------------

  #onToken(from: NodeId, { turn, ring, quietMs }: Token, now: number): void {
    if (turn === undefined) return;
    // Confirms the token even if it is void, so that the sender stops repeating it.
    this.#send(from, { $case: "taken", value: turn });
    if (turn.generation <= this.#void || !isLater(turn, this.#lastTurn)) return;
    this.#heartbeatAt = now - quietMs;
    this.#take({ turn, ring }, now);
  }

  #take(token: HeldToken, now: number): void {
    if (this.#isInside) this.#expel();
    this.#lastTurn = token.turn;
    this.#token = token;
    this.#inTransit = undefined;
    this.#askAt = Number.POSITIVE_INFINITY;
    this.#noteSeen(now);
    if (token.turn.generation <= this.#stored) return this.#arrive(now);
    // Until the new generation is on disk, the node could accept the same turn again after a restart.
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.#join(token.turn.generation, []);
  }

  #join(generation: number, whenDurable: readonly MutexEffect[]): void {
    this.#joined = Math.max(this.#joined, generation);
    this.#latest = Math.max(this.#latest, generation);
    const stored: MutexEffect = { type: "stored", generation };
    this.#effects.push({ type: "persist", records: [{ generation }], whenDurable: [stored, ...whenDurable] });
  }

  stored(generation: number, now: number): void {
    this.#stored = Math.max(this.#stored, generation);
    if (this.#token?.turn.generation === generation && !this.#isInside) this.#arrive(now);
  }

  #arrive(now: number): void {
    this.#wakeAt = now + this.#options.hopIntervalMs;
    if (this.#wantsLock) this.#use(now);
  }

  #use(now: number): void {
    if (this.#token!.turn.generation > this.#stored) return;
    this.#isInside = true;
    this.#wakeAt = now + this.#options.lostAfterMs / 4;
    this.#effects.push({ type: "entered" });
  }

  /** Tells the others that this node still has the token, so that they do not consider it lost. */
  #sendHeartbeat(now: number): void {
    this.#heartbeatAt = now;
    this.#wakeAt = now + this.#options.lostAfterMs / 4;
    for (const to of this.#others) this.#send(to, { $case: "seen", value: this.#token!.turn.generation });
  }

  #askSoon(now: number): void {
    this.#askAt = Math.min(this.#askAt, now + this.#options.resendIntervalMs);
  }

  /** A new token's ring has only the first majority that joined. The other nodes ask until the token reaches them. */
  #askForAdmission(now: number): void {
    this.#askAt = now + this.#options.resendIntervalMs;
    for (const to of this.#others) this.#send(to, { $case: "admit", value: true });
  }

  #expel(): void {
    this.#isInside = false;
    this.#wantsLock = false;
    this.#effects.push({ type: "expelled" });
  }

  #pass(now: number): void {
    const { id, hopIntervalMs, lostAfterMs } = this.#options;
    // Many short holds can make a round longer than `lostAfterMs`.
    if (now >= this.#heartbeatAt + lostAfterMs / 4) this.#sendHeartbeat(now);
    const { turn, ring: known } = this.#token!;
    const ring = [...new Set([...known, ...this.#newcomers])].sort();
    const to = ring.find((node) => node > id) ?? ring[0]!;
    this.#newcomers.clear();
    const token = { turn: { generation: turn.generation, hop: turn.hop + 1 }, ring };
    this.#noteSeen(now);
    if (to === id) {
      this.#token = token;
      this.#wakeAt = now + hopIntervalMs;
      return;
    }
    this.#token = undefined;
    this.#sendToken(token, to, now);
  }

  #sendToken(token: HeldToken, to: NodeId, now: number): void {
    this.#inTransit = { token, to, resendAt: now + this.#options.resendIntervalMs };
    const quietMs = Math.ceil(now - this.#heartbeatAt);
    this.#send(to, { $case: "token", value: { turn: token.turn, ring: [...token.ring], quietMs } });
  }

  #onTaken(turn: Turn): void {
    if (this.#inTransit && !isLater(this.#inTransit.token.turn, turn)) this.#inTransit = undefined;
  }

  #noteSeen(now: number): void {
    this.#proposed = 0;
    this.#seenAt = now;
    this.#wakeAt = now + this.#options.lostAfterMs + this.#behindOthersMs;
  }

  /** Nodes look for the token one after the other, because simultaneous proposals may all fail to get a majority. */
  get #behindOthersMs(): number {
    const { id, resendIntervalMs } = this.#options;
    return 3 * resendIntervalMs * this.#others.filter((node) => node < id).length;
  }

  // --- Replacing a lost token -------------------------------------------------------------------------------------------

  #seek(now: number): void {
    const { id, resendIntervalMs } = this.#options;
    if (this.#seenAt === Number.NEGATIVE_INFINITY && this.#behindOthersMs > 0) {
      // This node has just started.
      this.#seenAt = now - this.#options.lostAfterMs;
      this.#wakeAt = now + this.#behindOthersMs;
      return;
    }
    this.#wakeAt = now + resendIntervalMs;
    if (this.#proposed <= this.#latest) {
      this.#proposed = this.#latest + 1;
      this.#joining.clear();
    }
    for (const to of this.#others)
      if (!this.#joining.has(to)) this.#send(to, { $case: "seek", value: this.#proposed });
    this.#onJoin(id, this.#proposed, now);
  }

  #onSeek(from: NodeId, generation: number, now: number): void {
    if (this.#isTooYoung(now)) return;
    const isRepeated = generation === this.#joined && from === this.#joinedFor;
    if (isRepeated && this.#token === undefined) {
      if (this.#stored >= generation) this.#send(from, { $case: "join", value: generation });
    } else if (this.#isAhead(from, generation)) {
      // After a `seen`, the sender would reject this node's proposal, and both would wait for `lostAfterMs`.
      this.#send(from, { $case: "seek", value: generation });
    } else if (this.#token || now < this.#seenAt + this.#options.lostAfterMs / 2) {
      this.#newcomers.add(from);
      this.#send(from, { $case: "seen", value: this.#latest });
    } else if (generation > this.#joined) {
      this.#void = generation - 1;
      this.#inTransit = undefined;
      this.#joinedFor = from;
      // These nodes may have failed since they asked, and the new token would be lost with them.
      this.#newcomers.clear();
      this.#noteSeen(now);
      this.#join(generation, [this.#sending(from, { $case: "join", value: generation })]);
    } else this.#send(from, { $case: "seen", value: this.#latest });
  }

  /** If two nodes propose the same generation and join each other, neither gets a majority. So only the lower id continues. */
  #isAhead(other: NodeId, generation: number): boolean {
    return this.#proposed === generation && this.#options.id < other;
  }

  #onSeen(from: NodeId, generation: number, now: number): void {
    this.#latest = Math.max(this.#latest, generation);
    // The sender has an older generation. Tells it the latest generation.
    if (generation < this.#joined) return this.#send(from, { $case: "seen", value: this.#joined });
    if (this.#token && generation > this.#token.turn.generation) {
      if (this.#isInside) this.#expel();
      this.#token = undefined;
    }
    if (!this.#token) this.#noteSeen(now);
  }

  #onJoin(from: NodeId, generation: number, now: number): void {
    const { nodes } = this.#options;
    if (generation === this.#lastTurn.generation) this.#newcomers.add(from);
    if (generation !== this.#proposed || generation <= this.#joined) return;
    this.#joining.add(from);
    if (this.#joining.size * 2 <= nodes.length) return;
    this.#void = generation - 1;
    this.#heartbeatAt = now;
    this.#take({ turn: { generation, hop: 1 }, ring: [...this.#joining].sort() }, now);
  }

  #sending(to: NodeId, kind: NonNullable<Message["kind"]>): MutexEffect {
    this.sent++;
    return { type: "send", to, message: { kind } };
  }

  #send(to: NodeId, kind: NonNullable<Message["kind"]>): void {
    this.#effects.push(this.#sending(to, kind));
  }

  drain(): readonly MutexEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
