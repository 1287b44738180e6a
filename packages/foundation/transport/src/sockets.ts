import type { LinkMessage } from "./gen/link.ts";
import type { Progress } from "./link/opening.ts";
import type { Counters } from "./metrics.ts";
import type { RefusedPeers } from "./refused-peers.ts";
import type { SealedFrame } from "./wire/frame.ts";
import type { ForeignSockets } from "./zmq/foreign-sockets.ts";
import type { RefusalEvents } from "./zmq/refusal-events.ts";

/** The ROUTER and the DEALERs of one transport. `src/zmtp` implements them over node:net, and `src/libzmq` over zeromq.js. */
export interface Sockets {
  readonly kind: "net" | "libzmq";
  /** The address of the ROUTER, with the port that the system has chosen. */
  readonly address: string;
  /**
   * Passes every message that the ROUTER receives to `receiver`. Call this once, in the turn in which the sockets were opened.
   * Sockets that can see an unfinished message tell `arriving` the length that it has reached.
   */
  read(receiver: RouterReceiver, arriving?: (route: string, length: number) => void): void;
  /**
   * Sends over a connection that a peer has made. Resolves with false if the connection is gone. If the peer has stopped
   * reading, a message without `rest` may be dropped. One with `rest` belongs to a reversed connection, and fails instead.
   */
  reply(route: string, frame: Buffer, rest?: readonly Uint8Array[]): Promise<boolean>;
  /** Whether the peer of a connection has shown a valid certificate. */
  isCertified?(route: string): boolean;
  /** The gauges of the certificates, if there are any. */
  metrics?(): Readonly<Record<string, number>>;
  /** Opens a DEALER. Never calls `user` before it returns. Throws if there are no resources for a socket. */
  connect(address: string, options: DealerOptions, user: ConnectionUser): Connection;
  /**
   * Closes the ROUTER, and resolves when its address is free. Close the DEALERs first: `lingerMs` is the time that they got
   * for their last messages.
   */
  close(lingerMs: number): Promise<void>;
}

/**
 * Handles one message. `route` is the routing id of its connection, and every part has its own memory. If the result is a
 * promise, the next message of the connection waits for it.
 */
export type RouterReceiver = (
  route: string,
  frame: Buffer,
  rest: readonly Buffer[],
) => Promise<void> | undefined;

export interface DealerOptions {
  readonly routingId?: string;
  /** With security: the key that the peer must have. */
  readonly serverKey: string | undefined;
  /** The time limit for the TCP connection, after the lookup of a name. Default: `connectTimeoutMs`. */
  readonly connectMs?: number;
  /** How many attempts have failed before this one. If a name has several addresses, each then gets its chance. */
  readonly failures?: number;
  /** Lengthens the kernel's time limit for unacknowledged data, which cannot change once the socket is open. */
  readonly stalledMs?: number;
  /** Whether the DEALER accepts messages as long as the ROUTER does, for a reversed connection. */
  readonly isCarrier?: boolean;
}

/** One DEALER socket that connects once. */
export interface Connection {
  /** Resolves when the socket has been released. */
  readonly ended: Promise<void>;
  /** Whether the socket is still accepting a message. */
  readonly sending: boolean;
  /** Sends a control message of the link as soon as possible, but after a frame that `next` is just returning. */
  sendFirst(message: Buffer | Buffer[]): void;
  /** Sends frames until `next` returns none. */
  send(): void;
  /** Reads messages from the peer, at least while `listening` is true. Never call this before the first `idled`. */
  listen(): void;
  /** Closes the socket. It keeps sending accepted messages for up to `lingerMs`. */
  close(lingerMs: number): void;
}

/** The part of a link that its connections use. */
export interface ConnectionUser {
  /** Returns the next frame to send; undefined if there is none now. */
  next(): SealedFrame | undefined;
  /** The socket has accepted the frame. */
  sent(frame: SealedFrame): void;
  /** The frame was not sent, because the connection was closed first. */
  returned(frame: SealedFrame): void;
  /** There is nothing more to send now. */
  idled(): void;
  /** Whether to wait for messages from the peer. */
  readonly listening: boolean;
  received(message: LinkMessage): void;
  /** A message of a reversed connection has arrived. Every part has its own memory. */
  carried?(header: Buffer, parts: readonly Buffer[]): void;
  /** The connection is still being opened. */
  progressed?(progress: Progress): void;
  /** What a slow network adds to the time limits for a reply. */
  readonly graceMs?: number;
  /** This machine could not even attempt the connection. `broken` follows. */
  failed?(error: unknown): void;
  /** The peer was reached, but the handshake has failed, as it does with a wrong key. `broken` follows. */
  cutOff?(): void;
  /** The connection has ended. `reason` is the reason that the peer gave, if any. */
  broken(reason?: string): void;
}

/** Where events of connections are counted and reported. */
export interface Reports {
  readonly counters: Counters;
  readonly refusals: RefusalEvents;
  readonly refused: RefusedPeers;
  readonly foreign: ForeignSockets;
}

/** Why a handshake has failed, as the DEALER reports it. */
export const handshakeFailures = {
  key: "it does not know this node's key",
  mechanism: "it has no security, or not the key that security.peers has for it",
} as const;

/** How many closed connections may still hold sockets, in addition to the open connections. */
export const endingMax = 1_024;

/** The maximum length of a message that a DEALER receives, unless it is a carrier. */
export const answerBytesMax = 8_192;
