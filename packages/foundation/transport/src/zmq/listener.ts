import { release } from "@coterie/node-kit/wire";
import type { Clock, NodeId } from "@coterie/ports";
import type { Channels } from "../channels.ts";
import { Hello, LinkKind } from "../gen/link.ts";
import { greetingOf } from "../greeting.ts";
import { Arrivals } from "../link/arrivals.ts";
import type { IncomingConnection } from "../link/incoming.ts";
import type { Counters } from "../metrics.ts";
import type { ZmqSettings } from "../options.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import type { CarriedConnections } from "../reverse/carried.ts";
import type { Carriers } from "../reverse/carriers.ts";
import type { Sockets } from "../sockets.ts";
import { linkFrame, linkMagic, question, readLinkFrame } from "../wire/link-frame.ts";
import { Assembly, pieceMagic } from "../wire/pieces.ts";
import { reversedMagic } from "../wire/reversed.ts";
import { beginsWithHello } from "../wire/routing-id.ts";
import { wireVersion } from "../wire/version.ts";
import type { Admission } from "./admission.ts";
import type { ForeignSockets } from "./foreign-sockets.ts";
import type { Peers } from "./peers.ts";

export interface ListenerParts {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly peers: Peers;
  readonly frameBytesMax: number;
  readonly settings: ZmqSettings;
  readonly admission: Admission;
  readonly channels: Channels;
  readonly counters: Counters;
  readonly refused: RefusedPeers;
  readonly foreign: ForeignSockets;
  readonly carriers: Carriers;
  readonly carried: CarriedConnections;
  /** Sends over an incoming connection, which may be reversed. Resolves with false if it is gone. */
  reply(route: string, frame: Buffer): Promise<boolean>;
  /** The peer wants to know whether this node can dial it. */
  tryLink(peer: NodeId, lane: "control" | "bulk"): void;
}

/** libzmq and DEALERs show only whole messages. One of this length still arrives within the limit of silence at 0.5 Mbit/s. */
const libzmqPieceBytesMax = 384 * 1024;

/** Handles the messages that the ROUTER socket of this node receives from all peers. */
export class Listener {
  readonly #parts: ListenerParts;

  constructor(parts: ListenerParts) {
    this.#parts = parts;
  }

  /** Handles one message. For a frame of an accepted connection, it returns a promise only if it replies. */
  receive(route: string, frame: Buffer, lent: readonly Buffer[]): Promise<void> | undefined {
    const { frameBytesMax, counters, admission, channels } = this.#parts;
    const length = sum(frame, lent);
    if (length > frameBytesMax) {
      this.arriving(route, length, true);
      counters.oversized++;
      return undefined;
    }
    if (frame[0] === linkMagic) return this.#onLinkMessage(route, frame, lent);
    const connection = admission.incoming.find(route);
    if (connection === undefined || connection.rejected !== undefined) {
      release(frame);
      return connection === undefined ? this.#onUnknown(route) : this.#reject(route, connection);
    }
    if (frame[0] === reversedMagic) return void this.#parts.carriers.receive(connection, frame, lent[0]);
    if (connection.isPeerRemoved) {
      connection.isPeerRemoved = false;
      if (this.#parts.peers.get(connection.from) === undefined) admission.welcomeBack(route, connection);
    }
    const reported = this.#count(route, connection, length, true);
    if (frame[0] === pieceMagic) this.#onPiece(connection, frame, lent);
    else if (channels.deliver(connection.from, frame, lent)) release(frame);
    return reported;
  }

  /** Counts the bytes of a message that cannot be delivered, or not yet. */
  arriving(route: string, length: number, isComplete = false): void {
    const connection = this.#parts.admission.incoming.find(route);
    if (connection !== undefined && connection.rejected === undefined)
      void this.#count(route, connection, length, isComplete);
  }

  /** Returns a promise if it has reported progress. */
  #count(
    route: string,
    connection: IncomingConnection,
    length: number,
    isComplete: boolean,
  ): Promise<void> | undefined {
    connection.arrivals ??= new Arrivals();
    const { arrivals, from, wantsProgress } = connection;
    const now = this.#heard(from, arrivals.add(length, isComplete));
    if (!wantsProgress || !arrivals.takeReport(now)) return undefined;
    const report = linkFrame({ kind: LinkKind.PROGRESS, receivedBytes: arrivals.bytes, clockMs: now });
    return this.#parts.reply(route, report).then(() => {});
  }

  /** Records a sign of life, and returns its time. */
  #heard(from: string, bytes: number): number {
    const now = this.#parts.clock.now();
    const peer = this.#parts.peers.get(from);
    if (peer === undefined) return now;
    peer.heardAt = now;
    peer.receivedBytes += bytes;
    return now;
  }

  #onPiece(connection: IncomingConnection, header: Buffer, data: readonly Buffer[]): void {
    const { frameBytesMax, counters, channels } = this.#parts;
    connection.assembly ??= new Assembly(frameBytesMax);
    const parts = connection.assembly.add(header, data);
    if (typeof parts === "string") counters[parts]++;
    else if (parts !== undefined && channels.deliver(connection.from, parts[0]!, parts.slice(1)))
      release(parts[0]!);
  }

  #onQuestion(route: string, connection: IncomingConnection | undefined): Promise<boolean> {
    const { admission, settings, clock } = this.#parts;
    if (connection !== undefined && connection.rejected === undefined) this.#confirm(route, connection);
    connection?.arrivals?.answered();
    const crowded = admission.incoming.isCrowded;
    const clockMs = connection?.wantsProgress ? clock.now() : undefined;
    return this.#parts.reply(
      route,
      linkFrame({ kind: LinkKind.ANSWER, node: settings.id, wire: wireVersion, crowded, clockMs }),
    );
  }

  /** A question on an admitted connection shows that the link is up at the peer's end, too. */
  #confirm(route: string, connection: IncomingConnection): void {
    const { peers, carried, carriers } = this.#parts;
    const { from, offeredAt } = connection;
    const now = this.#heard(from, 0);
    const peer = peers.get(from);
    if (peer !== undefined) peer.ways.back = carried.get(route) === undefined ? "dialed" : "reversed";
    if (offeredAt === undefined) return;
    connection.offeredAt = undefined;
    carriers.add({ route, connection, readyAt: now, roundTripMs: now - offeredAt });
    for (const link of Object.values(peer?.links ?? {})) link.offered();
  }

  async #onLinkMessage(route: string, frame: Buffer, rest: readonly Buffer[]): Promise<void> {
    const { admission, counters, refused } = this.#parts;
    const connection = admission.incoming.find(route);
    if (question.equals(frame)) {
      if (rest[0] !== undefined) await this.#onHello(route, rest[0], rest.slice(1));
      else if (connection?.rejected !== undefined) await this.#reject(route, connection);
      else await this.#onQuestion(route, connection);
      return;
    }
    const message = readLinkFrame(frame);
    if (message === undefined && connection === undefined) this.#parts.foreign.report("message");
    if (message?.kind === LinkKind.REFUSAL && connection !== undefined) {
      const { from: peer, address } = connection;
      counters.refusedThere++;
      refused.refuse({ peer, address, reason: message.reason, by: "there" });
    } else if (message?.kind === LinkKind.OPEN && connection !== undefined) {
      if (connection.rejected === undefined)
        this.#parts.tryLink(connection.from, message.bulk ? "bulk" : "control");
    } else counters.malformed++;
  }

  async #onHello(route: string, bytes: Buffer, proofs: readonly Buffer[]): Promise<void> {
    const { admission, counters, settings } = this.#parts;
    let hello: Hello | undefined;
    let greeting: Uint8Array | undefined;
    try {
      hello = Hello.decode(bytes);
      greeting = greetingOf(settings.greeting);
    } catch {
      counters.malformed++;
      if (hello === undefined) this.#parts.foreign.report("message");
      return;
    }
    hello.from ||= hello.refusedFrom;
    const dialed = this.#parts.carried.get(route);
    const proof = dialed ?? (this.#parts.sockets.isCertified?.(route) ? "certificate" : proofs);
    // An empty Hello only asks for the id of this node.
    const rejection = hello.from === "" ? undefined : await admission.hello(route, hello, bytes, proof);
    const { id: node } = settings;
    if (rejection === undefined) this.#heard(hello.from, 0);
    const admitted = rejection === undefined ? admission.incoming.find(route) : undefined;
    const reversible = admitted !== undefined && hello.reversible && dialed === undefined;
    if (reversible) admitted.offeredAt = this.#parts.clock.now();
    const { sockets, frameBytesMax } = this.#parts;
    // A piece needs room for its header.
    const pieceBytesMax = Math.min(
      frameBytesMax >>> 1,
      sockets.kind === "libzmq" || dialed !== undefined ? libzmqPieceBytesMax : frameBytesMax,
    );
    await this.#parts.reply(
      route,
      rejection === undefined
        ? linkFrame({ kind: LinkKind.ANSWER, node, wire: wireVersion, greeting, pieceBytesMax, reversible })
        : linkFrame({ kind: LinkKind.REFUSAL, reason: rejection.reason.slice(0, 1_000) }),
    );
  }

  /** Handles a frame from a connection that has sent no Hello, or that this node has discarded since. */
  async #onUnknown(route: string): Promise<void> {
    const { counters, foreign, reply } = this.#parts;
    if (beginsWithHello(route)) {
      counters.unproven++;
      await reply(route, linkFrame({ kind: LinkKind.REFUSAL }));
    } else {
      counters.malformed++;
      foreign.report("message");
    }
  }

  /** Tells the peer that its connection is rejected, so that it makes a new one. */
  async #reject(route: string, connection: IncomingConnection): Promise<void> {
    this.#parts.admission.countRejected(connection);
    await this.#parts.reply(route, linkFrame({ kind: LinkKind.REFUSAL }));
  }
}

function sum(frame: Buffer, lent: readonly Buffer[]): number {
  return lent.reduce((bytes, part) => bytes + part.length, frame.length);
}
