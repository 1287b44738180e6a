import type { Core, Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Links } from "../links.ts";

/** A heartbeat between two hosts, with the sender's epoch. */
export interface HostHeartbeat {
  readonly epoch: number;
  /** A random id of the sender's start. */
  readonly start?: number | undefined;
  /** The sender's monotonic clock. */
  readonly sentAt?: number | undefined;
}

/** The latest news of one process of a peer. It is updated until that process is lost. */
export interface HostContact {
  /** By this host's clock. */
  heardAt: number;
  /** By the peer's clock, if the peer sends it. */
  sentAt?: number | undefined;
}

/** The effect for a peer whose process was lost or is back. */
export interface PeerChange {
  readonly type: "peer";
  readonly id: NodeId;
  readonly isAlive: boolean;
}

export interface FailureDetectorOptions {
  /** This host's epoch. */
  readonly epoch: number;
  readonly intervalMs: number;
  /** A peer counts as lost after this long without a message. */
  readonly timeoutMs: number;
  /** Lengthens the timeout on slow links. */
  readonly links?: Links;
}

interface Peer {
  /** The latest known epoch of the peer. */
  epoch: number;
  /** The ids of the peer's latest start, and of the one before. */
  start?: number | undefined;
  formerStart?: number | undefined;
  /** Since when all messages of the peer have had a lower epoch. */
  lowerSince?: number | undefined;
  heardAt: number;
  isAlive: boolean;
  contact?: HostContact | undefined;
}

/**
 * Detects failed hosts, for all groups on this host. The detector sends heartbeats to every peer, and reports when a peer's
 * process is lost or is back. A restart is reported as a loss and a return.
 */
export class FailureDetector implements Core<HostHeartbeat, never, PeerChange> {
  readonly #options: FailureDetectorOptions;
  readonly #peers: Map<NodeId, Peer> = new Map();
  #nextAt = Number.POSITIVE_INFINITY;
  #advancedAt = Number.NEGATIVE_INFINITY;
  #outbox: Effect<HostHeartbeat, never, PeerChange>[] = [];

  constructor(options: FailureDetectorOptions) {
    this.#options = options;
  }

  /** Begins to watch a peer. The peer counts as alive until it has been silent for the timeout. */
  watch(id: NodeId, now: number): void {
    if (this.#peers.has(id)) return;
    this.#peers.set(id, { epoch: 0, heardAt: now, isAlive: true });
    this.#nextAt = Math.min(this.#nextAt, now);
  }

  unwatch(id: NodeId): void {
    this.#peers.delete(id);
    if (this.#peers.size === 0) this.#nextAt = Number.POSITIVE_INFINITY;
  }

  isAlive(id: NodeId): boolean {
    return this.#peers.get(id)?.isAlive ?? true;
  }

  contactWith(id: NodeId): HostContact | undefined {
    return this.#peers.get(id)?.contact;
  }

  get peers(): ReadonlyMap<NodeId, { readonly isAlive: boolean }> {
    return this.#peers;
  }

  get deadline(): number {
    let deadline = this.#nextAt;
    for (const { heardAt, isAlive } of this.#peers.values()) {
      const dueAt = heardAt + this.#options.timeoutMs;
      // A peer that got more time is checked again with each heartbeat.
      if (isAlive && dueAt > this.#advancedAt) deadline = Math.min(deadline, dueAt);
    }
    return deadline;
  }

  advance(now: number): void {
    const { intervalMs, timeoutMs, epoch, links } = this.#options;
    this.#advancedAt = now;
    for (const [id, peer] of this.#peers) {
      const isDue = now >= peer.heardAt + timeoutMs;
      // The difference of two times may be rounded down.
      const waitedMs = Math.max(now - peer.heardAt, isDue ? timeoutMs : 0);
      if (peer.isAlive && (links?.isOverdue("heartbeat", id, waitedMs, timeoutMs, now) ?? isDue))
        this.#change(id, peer, false);
      if (now >= this.#nextAt) this.#outbox.push({ type: "send", to: id, message: { epoch } });
    }
    if (now >= this.#nextAt) this.#nextAt = nextInstant(now, intervalMs);
  }

  receive(from: NodeId, { epoch, start, sentAt }: HostHeartbeat, now: number): void {
    const peer = this.#peers.get(from);
    if (peer === undefined) return;
    const isUnseen = start !== undefined && start !== peer.start && start !== peer.formerStart;
    const isNewStart = isUnseen && peer.start !== undefined;
    if (isUnseen) [peer.formerStart, peer.start] = [peer.start, start];
    // A late message from an earlier process proves nothing about the current process. But if only such messages keep arriving,
    // the peer has an empty disk and counts from 1 again.
    if (epoch < peer.epoch && !isNewStart) {
      peer.lowerSince ??= now;
      if (now < peer.lowerSince + this.#options.timeoutMs) return;
    }
    peer.lowerSince = undefined;
    const restarted = isNewStart || (peer.epoch > 0 && epoch > peer.epoch);
    // The id of this start is still to come, and must not count as another restart.
    if (restarted && start === undefined) [peer.formerStart, peer.start] = [peer.start, undefined];
    peer.epoch = epoch;
    peer.heardAt = now;
    if (restarted || !peer.isAlive || peer.contact === undefined) peer.contact = { heardAt: now };
    peer.contact.heardAt = now;
    // Batches may overtake each other.
    if (sentAt !== undefined) peer.contact.sentAt = Math.max(sentAt, peer.contact.sentAt ?? sentAt);
    if (restarted && peer.isAlive) this.#change(from, peer, false);
    if (!peer.isAlive) this.#change(from, peer, true);
  }

  #change(id: NodeId, peer: Peer, isAlive: boolean): void {
    peer.isAlive = isAlive;
    this.#outbox.push({ type: "peer", id, isAlive });
  }

  drain(): readonly Effect<HostHeartbeat, never, PeerChange>[] {
    return this.#outbox.splice(0);
  }
}

/**
 * The next multiple of an interval. All timers that use these instants fire together, so their messages to a peer are sent
 * together.
 */
export function nextInstant(now: number, intervalMs: number): number {
  const next = (Math.floor(now / intervalMs) + 1) * intervalMs;
  // Rounding may have returned the current time.
  return next > now ? next : next + intervalMs;
}
