import type { NodeId } from "@coterie/ports";
import type { LoadRequest, LoadResult } from "../../gen/placement.ts";
import type { Measurements } from "./comparison.ts";
import type { Peer } from "./peer.ts";
import type { Send, Survey } from "./survey.ts";

// A leader's links carry its load, while the links between its followers are idle. So the leader looks slow even if all links are
// equally thin. In a load test, each possible successor sends as much padding as the leader sends data, and is judged by that.

/** The padding takes a saturated link this long, or one round trip if that is longer. */
const paddingMs = 250;
/** The times for larger loads are extrapolated. */
export const paddingBytesMax: number = 2 ** 21;
const pieceBytes = 2 ** 15;
/** The leader's own padding competes with its data, and gets at least this share of the link. */
const ownShare = 1 / 3;
const graceMs = 3_000;

/** The bytes whose queue could explain the peer's round trip. Without a known capacity, a second's bytes may be one burst. */
export function loadOf({ rates, capacity = Number.POSITIVE_INFINITY, roundTripMs = 0 }: Peer): number {
  const rate = rates.highest();
  const steady = Math.max(rate, capacity) * Math.max(paddingMs, roundTripMs);
  return Math.ceil(Math.min(steady, rate * Math.max(1_000, roundTripMs)) / 1_000);
}

/** The measurements of a test in which the padding of all successors takes no time. */
export function bestCase(leader: NodeId, survey: Survey, unloaded: Measurements): Measurements {
  const roundTripMs = (from: NodeId, to: NodeId): number => {
    if (from !== leader && to !== leader) return unloaded.roundTripMs(from, to);
    return Math.max(paddingMs, survey.peers.get(from === leader ? to : from)?.answers.lowest ?? 0);
  };
  return { ...unloaded, roundTripMs };
}

/** Sends the padding that `leader` has asked for. */
export function sendPadding(send: Send, leader: NodeId, { test, loads }: LoadRequest, now: number): void {
  const piece = new Uint8Array(pieceBytes);
  for (const { peer, bytes } of loads) {
    let isSent = true;
    for (let left = Math.min(bytes, paddingBytesMax); left > 0 && isSent; left -= pieceBytes)
      isSent = send(peer, { $case: "padding", value: piece.subarray(0, left) });
    if (isSent) send(peer, { $case: "loadEnd", value: { leader, test, sentAt: now } });
  }
}

/** One of the leader's links when the test began. */
interface TestedLink {
  readonly bytes: number;
  readonly roundTripMs: number;
  /** The round trip without the delay of the event loop. */
  readonly linkMs: number;
  /** The link is known to carry the bytes in this time. */
  readonly carriesMs: number;
}

/** One load test, on the leader. */
export class LoadTest {
  readonly #id: NodeId;
  readonly #send: Send;
  readonly #links: Map<NodeId, TestedLink> = new Map();
  /** The times of the padding, by sender and receiver. */
  readonly #results: Map<NodeId, Map<NodeId, number>>;
  readonly #ownDelayMs: number;
  #beganAt = 0;

  constructor(
    id: NodeId,
    send: Send,
    survey: Survey,
    members: Iterable<NodeId>,
    successors: Iterable<NodeId>,
  ) {
    this.#id = id;
    this.#send = send;
    this.#ownDelayMs = survey.ownDelayMs;
    this.#results = new Map([id, ...successors].map((node) => [node, new Map()]));
    for (const member of members) {
      const peer = survey.peers.get(member);
      if (!peer?.isReachable) continue;
      const bytes = loadOf(peer);
      const carriesMs = (1_000 * bytes) / Math.max(1, peer.rates.highest(), peer.capacity ?? 0);
      this.#links.set(member, {
        bytes,
        roundTripMs: peer.roundTripMs!,
        linkMs: survey.linkMs(peer),
        carriesMs,
      });
    }
  }

  /** Begins the test, or repeats it with the same load. */
  run(now: number): void {
    this.#beganAt = now;
    for (const [node, results] of this.#results) {
      results.clear();
      const loads = [...this.#links].map(([peer, { bytes }]) => ({
        peer: peer === node ? this.#id : peer,
        bytes: Math.min(bytes, paddingBytesMax),
      }));
      if (node === this.#id) sendPadding(this.#send, node, { test: now, loads }, now);
      else this.#send(node, { $case: "loadRequest", value: { test: now, loads } });
    }
  }

  add(from: NodeId, { test, peer, ms }: LoadResult): void {
    if (test === this.#beganAt && this.#links.has(peer)) this.#results.get(from)?.set(peer, ms);
  }

  isOver(now: number): boolean {
    const times = [...this.#links.values()].map(({ roundTripMs, carriesMs }) => roundTripMs + carriesMs);
    return now > this.#beganAt + graceMs + 2 * Math.max(0, ...times);
  }

  /** False if the messages of all successors were lost. */
  get hasResults(): boolean {
    return [...this.#results].some(([node, { size }]) => node !== this.#id && size > 0);
  }

  /** The measurements under load. Until their results arrive, the leader's links count as fast, and the others as cut. */
  measurements(unloaded: Measurements): Measurements {
    const roundTripMs = (from: NodeId, to: NodeId): number => {
      if (to === this.#id) return roundTripMs(to, from);
      const link = this.#links.get(to);
      const idleMs = unloaded.roundTripMs(from, to);
      if (link === undefined) return idleMs;
      const ms = this.#results.get(from)?.get(to);
      const scale = Math.max(1, link.bytes / paddingBytesMax);
      if (from !== this.#id)
        return ms === undefined ? Number.POSITIVE_INFINITY : ms + (scale - 1) * Math.max(0, ms - idleMs);
      const aloneMs = link.roundTripMs + scale * ownShare * ((ms ?? 0) - link.roundTripMs);
      return Math.max(link.linkMs, Math.min(aloneMs, link.carriesMs) - this.#ownDelayMs);
    };
    return { ...unloaded, roundTripMs };
  }
}
