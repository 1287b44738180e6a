import type { LinkStatus, NodeId, SendOptions, Transport } from "@coterie/ports";

/** Lets a message overtake the data that waits in its channel. */
export const urgent: SendOptions = { urgent: true };

/** How long a measurement is used before the transport is asked again. */
const freshMs = 50;
/** A connection that was reset carries messages again within this many round trips. */
const timeoutRoundTrips = 8;
/** A longer round trip is more likely a process that was paused. */
const roundTripMsMax = 5_000;
/** How long the data of one sender should wait for the link, and how long one message should occupy it. */
const queueMs = 250;
const messageMs = 50;
const messageBytesMin = 4_096;
/** Beyond the local network, a link whose rate is unknown may be slow. */
const localRoundTripMs = 2;
const cautiousBytes = { min: 16_384, max: 65_536 } as const;
/** Data is arriving if the rate over at least `arrivalMs` is at least this high. Heartbeats alone stay below it. */
const arrivingBytesPerMs = 16;
/** TLS hands over 16 KB at a time. At 0.5 Mbit/s, a shorter interval may contain no record. */
const arrivalMs = 750;
/** With fewer bytes in its queues, a link does not delay messages. */
const backlogBytes = 16_384;
/** For how many timeouts data explains a silence. Without heartbeats between the hosts, it may be hiding a failed group. */
const excusedTimeouts = { certain: 30, uncertain: 5 } as const;
const peersMax = 4_096;

interface Sample {
  readonly at: number;
  readonly status: LinkStatus | undefined;
}

interface Peer {
  latest: Sample;
  /** Two earlier samples, at least `arrivalMs` apart. */
  newer: Sample;
  older: Sample;
  /** When the last heartbeat of the peer's host arrived. */
  beatAt: number | undefined;
  /** For how long heartbeats had then been arriving without a gap. */
  steadyMs: number;
}

/**
 * Derives timeouts and windows from what the transport has measured. It reads no clock and sends nothing, so cores can use it. If
 * the transport measures nothing, all methods return the configured values.
 */
export class Links {
  readonly transport: Pick<Transport, "link">;
  readonly #peers: Map<NodeId, Peer> = new Map();

  constructor(transport: Pick<Transport, "link">) {
    this.transport = transport;
  }

  status(peer: NodeId, now: number): LinkStatus | undefined {
    return this.#peer(peer, now).latest.status;
  }

  /** 0 if it is unknown. */
  roundTripMs(peer: NodeId, now: number): number {
    return Math.min(this.status(peer, now)?.roundTripMs ?? 0, roundTripMsMax);
  }

  /** How long a healthy peer may be silent. */
  timeoutMs(peer: NodeId, msMin: number, now: number): number {
    return Math.max(msMin, timeoutRoundTrips * this.roundTripMs(peer, now));
  }

  /** How many unacknowledged bytes keep the link busy without a long queue. */
  windowBytes(peer: NodeId, bytesMax: number, now: number): number {
    const bytes = this.#bytesIn(queueMs + 2 * this.roundTripMs(peer, now), peer, now);
    return Math.min(bytesMax, Math.max(4 * messageBytesMin, bytes));
  }

  /** How many bytes to put into one message. The peer can use none of them until all have arrived. */
  messageBytes(peer: NodeId, bytesMax: number, now: number): number {
    const bytes = this.#bytesIn(messageMs, peer, now);
    const mayBeSlow = bytes === Number.POSITIVE_INFINITY && this.roundTripMs(peer, now) > localRoundTripMs;
    return Math.min(bytesMax, mayBeSlow ? this.#cautiousBytes(peer, now) : Math.max(messageBytesMin, bytes));
  }

  /** A link is at least as fast as it has just been. Larger messages would bunch the commands, and leave a long link idle. */
  #cautiousBytes(peer: NodeId, now: number): number {
    if (this.roundTripMs(peer, now) < messageMs) return cautiousBytes.max;
    const { latest, older } = this.#peer(peer, now);
    const delivered = (latest.status?.deliveredBytes ?? 0) - (older.status?.deliveredBytes ?? 0);
    const bytes = Math.ceil((delivered * messageMs) / Math.max(arrivalMs, latest.at - older.at));
    return Math.min(cautiousBytes.max, Math.max(cautiousBytes.min, bytes));
  }

  #bytesIn(ms: number, peer: NodeId, now: number): number {
    return Math.ceil(((this.status(peer, now)?.bytesPerSecond ?? Number.POSITIVE_INFINITY) * ms) / 1_000);
  }

  /**
   * Called for each heartbeat of a host with many groups. A steady series shows that urgent messages get through. A single one
   * may have waited between the data.
   */
  beatArrived(id: NodeId, now: number, gapMsMax: number): void {
    const peer = this.#peer(id, now);
    const gapMs = now - (peer.beatAt ?? now);
    peer.steadyMs = gapMs > gapMsMax ? 0 : peer.steadyMs + gapMs;
    peer.beatAt = now;
  }

  /**
   * Whether to stop waiting for a message from a peer. Even an urgent message cannot overtake bytes that have left the outbox,
   * and those take long if a link suddenly becomes slow. So the wait continues while data can explain it:
   *
   * - An urgent `heartbeat` may be behind data that is arriving, unless the heartbeats of the peer's host get through.
   * - So may an urgent `response`. Its request may also be behind data that is leaving.
   * - `data` may be behind any other data.
   */
  isOverdue(
    awaited: "heartbeat" | "response" | "data",
    peer: NodeId,
    waitedMs: number,
    msMin: number,
    now: number,
  ): boolean {
    const timeoutMs = this.timeoutMs(peer, msMin, now);
    if (waitedMs < timeoutMs) return false;
    const { latest, older, beatAt, steadyMs } = this.#peer(peer, now);
    const { status } = latest;
    const mayHideFailure = awaited !== "data" && beatAt === undefined;
    if (!status || waitedMs >= timeoutMs * excusedTimeouts[mayHideFailure ? "uncertain" : "certain"])
      return true;
    const silentMs = status.silentMs + now - latest.at;
    if (awaited !== "heartbeat" && status.queuedBytes >= backlogBytes && silentMs < timeoutMs) return false;
    const isBeating = beatAt !== undefined && now - beatAt < msMin / 2 && steadyMs >= msMin / 2;
    if (awaited !== "data" && isBeating) return true;
    const bytes = status.receivedBytes - (older.status?.receivedBytes ?? 0);
    return silentMs >= msMin / 2 || bytes <= arrivingBytesPerMs * (latest.at - older.at);
  }

  #peer(id: NodeId, now: number): Peer {
    let peer = this.#peers.get(id);
    if (peer !== undefined && now - peer.latest.at < freshMs) return peer;
    const latest = { at: now, status: this.transport.link?.(id) };
    if (peer === undefined) {
      if (this.#peers.size >= peersMax) this.#peers.clear();
      peer = { latest, newer: latest, older: latest, beatAt: undefined, steadyMs: 0 };
      this.#peers.set(id, peer);
    }
    peer.latest = latest;
    if (now - peer.newer.at >= arrivalMs) [peer.older, peer.newer] = [peer.newer, latest];
    return peer;
  }
}

const known: WeakMap<Transport, Links> = new WeakMap();

/** The links of a transport, which all its groups share. */
export function linksOf(transport: Transport): Links {
  if (!known.has(transport)) known.set(transport, new Links(transport));
  return known.get(transport)!;
}

/** Lets a wrapper use the links of the transport that it wraps. */
export function shareLinks(wrapper: Transport, transport: Transport): void {
  known.set(wrapper, linksOf(transport));
}
