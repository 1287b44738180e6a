import { randomBytes } from "node:crypto";
import { endsWithin, systemClock } from "@coterie/node-kit";
import type { Cancel, Channel, ChannelOptions, Clock, Codec, NodeId, Transport, Wait } from "@coterie/ports";
import { isNodeId } from "@coterie/ports";
import { Channels, type MessageSender, type OpenChannel } from "../channels.ts";
import { InvalidNodeIdError, TransportClosedError } from "../errors.ts";
import { FlushQueue } from "../flush-queue.ts";
import { LinkKind } from "../gen/link.ts";
import { PeerLocation } from "../link/peer-location.ts";
import { MemoryLink } from "../memory/link.ts";
import { Counters } from "../metrics.ts";
import { frameBytesMax } from "../outbox.ts";
import { RefusedPeers } from "../refused-peers.ts";
import { linkFrame } from "../wire/link-frame.ts";
import { Challenges } from "../wire-v1/challenges.ts";
import type { Identity } from "../wire-v1/routing-id.ts";
import { Admission } from "./admission.ts";
import { discover } from "./discover.ts";
import { ForeignSockets } from "./foreign-sockets.ts";
import { keyOf } from "./keys.ts";
import { type LinkParts, ZmqLink } from "./link.ts";
import { LinkWarnings } from "./link-warnings.ts";
import { Listener } from "./listener.ts";
import { openSockets } from "./open-sockets.ts";
import { checkConnectable, type ZmqSettings } from "./options.ts";
import { Proofs } from "./proof.ts";
import { RefusalEvents } from "./refusal-events.ts";
import type { Reports, Sockets } from "./sockets.ts";

type Lane = "control" | "bulk";
const lanes: readonly Lane[] = ["control", "bulk"];

/** The tick interval for incoming connections. */
const tickMs = 1_000;

interface Peer {
  readonly id: NodeId;
  readonly location: PeerLocation;
  /** Opened when first needed. */
  readonly links: Partial<Record<Lane, ZmqLink>>;
}

/**
 * Listens, and resolves when peers can connect. A node sends over one DEALER socket for each peer and lane, and receives on a
 * single ROUTER socket. Throws `AddressInUseError`, `InvalidAddressError` or `InvalidOptionError`.
 */
export async function openZmqTransport(settings: ZmqSettings): Promise<Transport> {
  const counters = new Counters();
  const refusals = new RefusalEvents(settings.id);
  const refused = new RefusedPeers(settings.onRefused);
  const reports = { counters, refusals, refused, foreign: new ForeignSockets(settings.id) };
  const clock = systemClock({ keepAlive: settings.keepAlive });
  return new ZmqTransport(settings, await openSockets(settings, reports), reports, clock);
}

/** A transport over sockets that are already open. */
export class ZmqTransport implements Transport, MessageSender {
  readonly id: NodeId;
  readonly address: string;
  readonly isSecured: boolean;
  readonly sockets: Sockets["kind"];
  readonly #settings: ZmqSettings;
  readonly #counters: Counters;
  readonly #channels: Channels;
  readonly #flushQueue = new FlushQueue();
  readonly #self: MemoryLink;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #links: LinkParts;
  #cancelTick: Cancel;
  #linksOpen = 0;
  #connections = 0;
  #closed = false;
  readonly #closing = new AbortController();

  constructor(settings: ZmqSettings, sockets: Sockets, reports: Reports, clock: Clock) {
    const { id, security } = settings;
    const { counters, refused } = reports;
    this.id = id;
    this.isSecured = security !== undefined || settings.certificates !== undefined;
    this.sockets = sockets.kind;
    this.address = settings.advertise ?? sockets.address;
    this.#settings = settings;
    this.#counters = counters;
    this.#channels = new Channels(this, counters, settings.onError);
    this.#self = new MemoryLink(settings.limits, this.#flushQueue, counters, {
      admits: () => true,
      deliver: ({ bytes, lent }) => {
        if (!this.#closed) this.#channels.deliver(id, bytes, lent);
      },
    });
    const proofs = security && new Proofs(security);
    const challenges =
      security && new Challenges(counters, (identity, frame) => this.#challenge(identity, frame));
    const admission = new Admission({
      ...reports,
      settings,
      proofs,
      warnOfRival: (route, address) => sockets.reply(route, linkFrame({ kind: LinkKind.RIVAL, address })),
      welcome: (peer, address) => this.#learn(peer, address),
    });
    const listener = new Listener({
      ...reports,
      sockets,
      settings,
      admission,
      challenges,
      channels: this.#channels,
      frameBytesMax: frameBytesMax(settings.limits),
    });
    const tick = (): void => {
      this.#cancelTick = clock.wake(clock.now() + tickMs, tick);
      admission.incoming.tick();
      challenges?.tick();
    };
    this.#cancelTick = clock.wake(clock.now() + tickMs, tick);
    this.#links = {
      self: {
        id,
        epoch: settings.epoch,
        incarnation: randomBytes(12).toString("base64url"),
        address: this.address,
      },
      sockets,
      settings,
      clock,
      flushQueue: this.#flushQueue,
      counters,
      refused,
      warnings: new LinkWarnings(),
      proofs,
      challenges,
      nextConnection: () => ++this.#connections,
      unreachable: new Set(),
      ending: new Set(),
    };
    sockets.read((route, frame, rest) => listener.receive(route, frame, rest));
  }

  connect(peer: NodeId, address: string): void {
    this.#locate(peer, address, "configure");
  }

  suggest(peer: NodeId, address: string): void {
    this.#locate(peer, address, "suggest");
  }

  async discover(address: string, wait: Wait = {}): Promise<NodeId> {
    checkConnectable(address);
    const { signal } = this.#closing;
    const either = wait.signal ? AbortSignal.any([wait.signal, signal]) : signal;
    const { sockets, refused } = this.#links;
    return discover(sockets, address, this.#settings, { ...wait, signal: either }, refused);
  }

  onUnreachable(listener: (peer: NodeId) => void): () => void {
    const { unreachable } = this.#links;
    unreachable.add(listener);
    return () => void unreachable.delete(listener);
  }

  disconnect(peer: NodeId): void {
    const known = this.#peers.get(peer);
    if (known === undefined) return;
    this.#peers.delete(peer);
    for (const lane of lanes) this.#closeLink(known, lane);
  }

  open<Message>(name: string, codec: Codec<Message>, options?: ChannelOptions): Channel<Message> {
    if (this.#closed) throw new TransportClosedError(this.id);
    return this.#channels.open(name, codec, options);
  }

  send<Message>(to: NodeId, channel: OpenChannel<Message>, message: Message): boolean {
    if (this.#closed) return false;
    const link = this.#link(to, channel.lane);
    if (link === undefined) {
      this.#counters.droppedUnknownPeer++;
      return false;
    }
    const queued = link.outbox.push(channel, message, this.#counters);
    if (queued) link.notify();
    return queued;
  }

  drained(to: NodeId, lane: Lane): Promise<void> {
    const link = to === this.id ? this.#self : this.#peers.get(to)?.links[lane];
    return link?.outbox.drained() ?? Promise.resolve();
  }

  metrics(): Readonly<Record<string, number>> {
    let outboxBytes = 0;
    let outboxRecords = 0;
    for (const link of this.#openLinks()) {
      outboxBytes += link.outbox.bytes;
      outboxRecords += link.outbox.records;
    }
    return this.#counters.snapshot({
      peers: this.#peers.size,
      links: this.#linksOpen,
      outboxBytes,
      outboxRecords,
      ...this.#links.sockets.metrics?.(),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#closing.abort(new TransportClosedError(this.id));
    this.#cancelTick();
    const started = performance.now();
    const { lingerMs } = this.#settings;
    const links = [...this.#openLinks()];
    this.#self.close();
    const flushed = (): Promise<unknown> => Promise.all(links.map((link) => link.flushed()));
    if (lingerMs > 0) await endsWithin(systemClock(), flushed(), { timeoutMs: lingerMs });
    const left = Math.max(0, Math.ceil(started + lingerMs - performance.now()));
    for (const link of links) link.close(left);
    this.#peers.clear();
    this.#linksOpen = 0;
    await this.#links.sockets.close(left);
  }

  *#openLinks(): Iterable<ZmqLink> {
    for (const { links } of this.#peers.values()) {
      if (links.control !== undefined) yield links.control;
      if (links.bulk !== undefined) yield links.bulk;
    }
  }

  #link(to: NodeId, lane: Lane): ZmqLink | MemoryLink | undefined {
    if (to === this.id) return this.#self;
    const peer = this.#peers.get(to);
    return peer && (peer.links[lane] ?? this.#openLink(peer, lane));
  }

  /** Returns undefined if all links are busy: `send` then treats the peer as unknown. */
  #openLink(peer: Peer, lane: Lane): ZmqLink | undefined {
    if (this.#linksOpen >= this.#settings.linksMax && !this.#closeIdlest()) {
      this.#counters.linkFailures++;
      this.#links.warnings.report(
        peer.id,
        `all ${this.#linksOpen} links are busy, and linksMax allows no more`,
      );
      return undefined;
    }
    const link = new ZmqLink({ peer: peer.id, lane, location: peer.location }, this.#links);
    peer.links[lane] = link;
    this.#linksOpen++;
    return link;
  }

  /** Closes the link that was idle longest. Returns false if all links are busy. */
  #closeIdlest(): boolean {
    let idlest: { peer: Peer; lane: Lane; usedAt: number } | undefined;
    for (const peer of this.#peers.values()) {
      for (const lane of lanes) {
        const link = peer.links[lane];
        if (link?.idle && link.usedAt < (idlest?.usedAt ?? Number.POSITIVE_INFINITY))
          idlest = { peer, lane, usedAt: link.usedAt };
      }
    }
    if (idlest === undefined) return false;
    this.#closeLink(idlest.peer, idlest.lane);
    return true;
  }

  #closeLink(peer: Peer, lane: Lane): void {
    const link = peer.links[lane];
    if (link === undefined) return;
    delete peer.links[lane];
    this.#linksOpen--;
    // An idle link may still have messages in its socket.
    link.close(link.idle ? this.#settings.lingerMs : 0);
  }

  /** Sends a challenge to the node that a connection claims to come from, at its known address if there is one. */
  #challenge({ from, address }: Identity, challenge: Buffer): void {
    if (this.#closed || !this.#settings.security?.peers.has(from)) return;
    if (!this.#peers.has(from)) this.#learn(from, address);
    const peer = this.#peers.get(from);
    if (peer !== undefined) (peer.links.control ?? this.#openLink(peer, "control"))?.sendFirst(challenge);
  }

  /** Adds the address that a peer has announced, so that this node can reply. */
  #learn(peer: NodeId, address: string): void {
    try {
      checkConnectable(address);
    } catch {
      return;
    }
    this.#updateLocation(peer, (location) => location.announce(address));
  }

  /** Adds an address that was passed to `connect` or `suggest`. */
  #locate(peer: NodeId, address: string, how: "configure" | "suggest"): void {
    if (!isNodeId(peer)) throw new InvalidNodeIdError(peer);
    checkConnectable(address);
    if (this.#closed || peer === this.id) return;
    if (this.#settings.security !== undefined) keyOf(this.#settings.security, peer);
    this.#updateLocation(peer, (location) => location[how](address));
  }

  #updateLocation(id: NodeId, update: (location: PeerLocation) => void): void {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      if (this.#peers.size >= this.#settings.peersMax) {
        this.#counters.refusedPeers++;
        return;
      }
      peer = { id, location: new PeerLocation(), links: {} };
      this.#peers.set(id, peer);
    }
    update(peer.location);
    // The peer may have moved or come back, so its links reconnect without waiting for the end of their pauses.
    for (const link of Object.values(peer.links)) link.moved();
  }
}
