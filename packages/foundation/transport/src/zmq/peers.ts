import { emitWarning } from "@coterie/options";
import type { LinkStatus, NodeId } from "@coterie/ports";
import { forgetTicks } from "../link/incoming.ts";
import { PeerLocation } from "../link/peer-location.ts";
import type { ZmqSettings } from "../options.ts";
import type { AddressCheck } from "../reverse/address-check.ts";
import type { Ways } from "../reverse/direction.ts";
import type { ZmqLink } from "./link.ts";
import type { Traffic } from "./link-parts.ts";

/** Lanes whose rates were measured at most this far apart have shared the network. */
const togetherMs = 500;
/** A peer without links counts as present for this long after it was added or heard. */
const presentMs = 10_000;

/** What a transport knows about one peer. It outlasts the peer's links. */
export class Peer implements Traffic {
  readonly id: NodeId;
  readonly location: PeerLocation = new PeerLocation();
  readonly #addedAt: number;
  /** Opened when needed. */
  readonly links: Partial<Record<"control" | "bulk", ZmqLink>> = {};
  readonly ways: Ways = { there: "unknown", back: "unknown", refusal: undefined };
  /** Created when a link is reversed. */
  addressCheck: AddressCheck | undefined;
  #incarnation: string | undefined;
  heardAt: number = Number.NEGATIVE_INFINITY;
  givenUpAt: number = Number.NEGATIVE_INFINITY;
  roundTripMs: number | undefined;
  deliveredBytes = 0;
  receivedBytes = 0;

  constructor(id: NodeId, now: number) {
    this.id = id;
    this.#addedAt = now;
  }

  /** Whether the peer is connected, or expected to be soon. */
  isPresent(now: number): boolean {
    const { control, bulk } = this.links;
    if (control?.pace || bulk?.pace) return true;
    const link = control ?? bulk;
    if (link !== undefined) return link.isOpening;
    const seenAt = this.location.isConfigured ? Math.max(this.#addedAt, this.heardAt) : this.heardAt;
    return seenAt > this.givenUpAt && now - seenAt <= presentMs;
  }

  /** A process of the peer has connected. A new one may run on another network. */
  met(incarnation: string): void {
    if (incarnation !== (this.#incarnation ?? incarnation)) {
      if (this.ways.there === "dialed") this.ways.there = "unknown";
      this.forgetAddressCheck();
    }
    this.#incarnation = incarnation;
  }

  forgetAddressCheck(): void {
    this.addressCheck?.stop();
    this.addressCheck = undefined;
  }

  status(now: number, inFlightBytesMax: number): LinkStatus {
    const { control, bulk } = this.links;
    const { deliveredBytes, receivedBytes } = this;
    const [one, other] = [control?.pace?.roundTripMs, bulk?.pace?.roundTripMs];
    const roundTripMs = one !== undefined && other !== undefined ? Math.min(one, other) : this.roundTripMs;
    const rates = [control?.pace?.rate(now), bulk?.pace?.rate(now)].filter((rate) => rate !== undefined);
    const since = Math.max(...rates.map(({ at }) => at)) - togetherMs - 2 * (roundTripMs ?? 0);
    const sum = rates.reduce((sum, { at, bytesPerSecond }) => (at < since ? sum : sum + bytesPerSecond), 0);
    return {
      silentMs: now - this.heardAt,
      isOpening: control?.isOpening ?? false,
      cannotConnect: (control?.cannotConnect || bulk?.cannotConnect) ?? false,
      cannotDialBack: this.ways.back === "reversed",
      roundTripMs,
      bytesPerSecond: rates.length === 0 ? undefined : sum,
      queuedBytes: (control?.outbox.bytes ?? 0) + (bulk?.outbox.bytes ?? 0),
      inFlightBytesMax,
      deliveredBytes,
      receivedBytes,
    };
  }
}

/** The peers of a transport. A *visitor* is a peer that has announced itself, and that the application has never named. */
export class Peers {
  readonly #settings: ZmqSettings;
  readonly #all = new Map<NodeId, Peer>();
  readonly #visitors = new Set<Peer>();
  #hasWarned = false;

  constructor(settings: ZmqSettings) {
    this.#settings = settings;
  }

  get size(): number {
    return this.#all.size;
  }

  get(id: NodeId): Peer | undefined {
    return this.#all.get(id);
  }

  /** Returns the peer, which is added if necessary. Undefined if there is no room. */
  admit(id: NodeId, isVisitor: boolean, now: number): Peer | undefined {
    const known = this.#all.get(id);
    if (known !== undefined) {
      if (!isVisitor) this.#visitors.delete(known);
      return known;
    }
    const { peersMax, limitsNamedPeers } = this.#settings;
    const isFull = limitsNamedPeers
      ? this.#all.size >= peersMax && this.#counted(now) >= peersMax
      : isVisitor && this.#visitors.size >= peersMax;
    if (isFull && !this.#forgetVisitor(now)) {
      if (!this.#hasWarned)
        emitWarning(
          `cannot send to "${id}", because this node has ${peersMax} peers. Raise peersMax.`,
          "CoterieLinkWarning",
        );
      this.#hasWarned = true;
      return undefined;
    }
    const peer = new Peer(id, now);
    this.#all.set(id, peer);
    if (isVisitor) this.#visitors.add(peer);
    return peer;
  }

  delete(peer: Peer): void {
    this.#all.delete(peer.id);
    this.#visitors.delete(peer);
  }

  clear(): void {
    this.#all.clear();
    this.#visitors.clear();
  }

  /** An absent peer that the application has named does not count. It keeps its address, which a protocol may still need. */
  #counted(now: number): number {
    let count = this.#visitors.size;
    for (const peer of this.#all.values()) if (peer.isPresent(now) && !this.#visitors.has(peer)) count++;
    return count;
  }

  /** Forgets a visitor without connections. It will announce its address again when it returns. */
  #forgetVisitor(now: number): boolean {
    for (const peer of this.#visitors) {
      if (peer.links.control || peer.links.bulk || now - peer.heardAt <= forgetTicks * 1_000) continue;
      this.delete(peer);
      return true;
    }
    return false;
  }
}
