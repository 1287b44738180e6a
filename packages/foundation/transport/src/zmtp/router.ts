import { once } from "node:events";
import { unlink } from "node:fs/promises";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { release } from "@coterie/node-kit/wire";
import type { Clock } from "@coterie/ports";
import { AddressInUseError, InvalidAddressError } from "../errors.ts";
import type { Counters } from "../metrics.ts";
import { frameBytesMax } from "../outbox.ts";
import { lentBytesMin } from "../wire/lent.ts";
import type { ZmqSettings } from "../zmq/options.ts";
import type { RouterReceiver } from "../zmq/sockets.ts";
import { endpointOf } from "./endpoint.ts";
import type { Mechanism } from "./handshake.ts";
import { noParts, Session, type SessionSettings } from "./session.ts";

export interface RouterParts {
  readonly settings: ZmqSettings;
  readonly clock: Clock;
  readonly counters: Counters;
  /** Creates the server's end of a handshake with the peer at that address. */
  mechanism(address: string): Mechanism;
}

/** While this process is busy, the kernel must accept the new connections and the probes of all peers. */
const backlog = 4_096;
/** Node.js reads this many bytes at once. After a shorter chunk, it goes on to the next socket by itself. */
const chunkBytes = 64 * 1024;
/** The time limit for long reads in one turn of the event loop, so that the control lane does not wait for a large transfer. */
const turnMs = 0.25;
/** The longest keepalive time that the kernel accepts. */
const keepaliveMsMax = 32_767_000;

/** A ROUTER over node:net. It delivers messages in the callback of the read. */
export class NetRouter {
  receiver: RouterReceiver = () => undefined;
  readonly #parts: RouterParts;
  readonly #server: Server;
  readonly #sessionSettings: SessionSettings;
  readonly #sessions = new Set<Session>();
  /** The sessions whose handshake is complete, by routing id. */
  readonly #routes = new Map<string, Session>();
  #unnamed = 0;
  /** When long reads must pause until the next turn of the event loop; undefined before the first long read of a turn. */
  #turnEnds: number | undefined;

  constructor(parts: RouterParts) {
    this.#parts = parts;
    const { limits, heartbeatTimeoutMs } = parts.settings;
    // Messages that are too long but within this limit are received, counted and dropped.
    const messageBytesMax = frameBytesMax(limits) * 2;
    this.#sessionSettings = {
      type: "ROUTER",
      messageBytesMax,
      partsMax: 16 + messageBytesMax / lentBytesMin,
    };
    const keepAliveInitialDelay = Math.min(Math.max(1_000, (heartbeatTimeoutMs * 2) / 3), keepaliveMsMax);
    this.#server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay }, (socket) =>
      this.#accept(socket),
    );
    // If a connection cannot be accepted, for instance without a free file descriptor, the peer tries again.
    this.#server.on("error", () => {});
    if (!parts.settings.keepAlive) this.#server.unref();
  }

  /** Resolves with the address, including the chosen port. Throws `AddressInUseError` or `InvalidAddressError`. */
  async listen(): Promise<string> {
    const { listen } = this.#parts.settings;
    const endpoint = endpointOf(listen);
    // A killed process leaves its file behind. libzmq removes it, too.
    if ("path" in endpoint) await unlink(endpoint.path).catch(() => {});
    try {
      await once(this.#server.listen({ ...endpoint, backlog, exclusive: true }), "listening");
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === "EADDRINUSE") throw new AddressInUseError(listen, { cause });
      throw new InvalidAddressError(listen, `this machine cannot listen there (${code})`, { cause });
    }
    if ("path" in endpoint) return listen;
    const { address, family, port } = this.#server.address() as AddressInfo;
    return `tcp://${family === "IPv6" ? `[${address}]` : address}:${port}`;
  }

  /** Returns false if the connection is gone. */
  reply(route: string, frame: Buffer): boolean {
    const session = this.#routes.get(route);
    if (session?.isCongested === false) session.send(frame, noParts);
    return session !== undefined;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const session of this.#sessions) session.destroy();
    this.#routes.clear();
    await closed;
  }

  #accept(socket: Socket): void {
    const { settings, clock, counters } = this.#parts;
    if (!settings.keepAlive) socket.unref();
    let route: string | undefined;
    /** Settles when all messages so far are handled; undefined if they are. */
    let pending: Promise<void> | undefined;
    const cancel = clock.wake(clock.now() + settings.link.openingMs, () => socket.destroy());
    const mechanism = this.#parts.mechanism(socket.remoteAddress ?? "");
    const session = new Session(socket, mechanism, this.#sessionSettings, {
      ready: (routingId) => {
        cancel();
        route = routingId === "" ? `\0${++this.#unnamed}` : routingId;
        // Version-1 nodes reconnect with the same routing id.
        this.#routes.get(route)?.destroy();
        this.#routes.set(route, session);
      },
      message: (frame, rest) => {
        // The receiver waits only for replies, which take no time here. So no more than one chunk is ever pending.
        const handled =
          pending === undefined
            ? this.receiver(route!, frame, rest)
            : pending.then(() => (this.#server.listening ? this.receiver(route!, frame, rest) : undefined));
        if (handled === undefined) return;
        pending = handled;
        void handled.then(() => {
          if (pending === handled) pending = undefined;
        });
      },
      ended: () => {
        if (route !== undefined) this.#routes.delete(route);
        // A probe sends nothing.
        else if (socket.bytesRead > 0) counters.refusedHandshakes++;
      },
    });
    this.#sessions.add(session);
    socket.once("close", () => {
      cancel();
      this.#sessions.delete(session);
    });
    socket.on("data", (chunk: Buffer) => {
      const isFull = chunk.length >= chunkBytes;
      if (isFull && this.#isTurnOver()) {
        socket.pause();
        setImmediate(() => socket.resume());
      }
      session.receive(chunk, chunk.length);
      if (isFull) release(chunk);
    });
  }

  #isTurnOver(): boolean {
    const now = this.#parts.clock.now();
    if (this.#turnEnds === undefined) {
      this.#turnEnds = now + turnMs;
      setImmediate(() => {
        this.#turnEnds = undefined;
      });
    }
    return now >= this.#turnEnds;
  }
}
