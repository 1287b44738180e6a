import type { Dealer, Event } from "zeromq";
import { addressesOf } from "../name-lookup.ts";
import { type Connection, type ConnectionUser, handshakeFailures } from "../sockets.ts";
import { readLinkFrame } from "../wire/link-frame.ts";
import { reversedMagic } from "../wire/reversed.ts";
import { endpointOf, hasName } from "../zmtp/endpoint.ts";
import { giveUpOn, observe } from "./observe.ts";

/** One DEALER socket that connects once. A ZeroMQ socket allows only one send and one receive at a time. */
export class LibzmqConnection implements Connection {
  /** Resolves when ZeroMQ has released the socket. */
  readonly ended: Promise<void>;
  readonly #dealer: Dealer;
  readonly #user: ConnectionUser;
  /** Control messages of the link, which are sent before any records. */
  readonly #urgent: (Buffer | Buffer[])[] = [];
  /** Whether ZeroMQ is accepting a message. */
  sending = false;
  #receiving = false;
  #closed = false;

  /** Takes ownership of the socket. Closes it and throws if ZeroMQ throws. */
  constructor(dealer: Dealer, address: string, user: ConnectionUser, failures = 0) {
    this.#dealer = dealer;
    this.#user = user;
    try {
      this.ended = observe(dealer.events, ({ type }) => {
        if (!this.#closed && (type === "connect" || type === "handshake")) user.progressed?.("step");
        const end = ends[type];
        if (end === undefined || this.#closed) return;
        if (type.startsWith("handshake:error")) user.cutOff?.();
        user.broken(...end);
      });
      const endpoint = endpointOf(address);
      if (hasName(endpoint)) void this.#connectByName(endpoint.host, endpoint.port, failures);
      else dealer.connect(address);
    } catch (error) {
      dealer.close();
      throw error;
    }
  }

  /** Sends a control message of the link as soon as possible. */
  sendFirst(message: Buffer | Buffer[]): void {
    this.#urgent.push(message);
    this.send();
  }

  /** Sends frames until `next` returns none. */
  send(): void {
    if (!this.sending && !this.#closed) void this.#send();
  }

  /**
   * Reads messages from the peer while `listening` is true. Never call this while the first send waits for the connection: in
   * zeromq.js, the receive would consume the event that the send is waiting for, and the message would never be sent.
   */
  listen(): void {
    if (!this.#receiving && !this.#closed && this.#user.listening) void this.#receive();
  }

  /** Closes the socket. ZeroMQ keeps sending accepted messages for up to `lingerMs`. */
  close(lingerMs: number): void {
    if (this.#closed) return;
    this.#closed = true;
    const { events } = this.#dealer;
    this.#dealer.linger = lingerMs;
    this.#dealer.close();
    giveUpOn(events, lingerMs);
  }

  /** libzmq would look the name up in its only thread, and all other connections would wait. */
  async #connectByName(host: string, port: number, failures: number): Promise<void> {
    this.sending = true;
    queueMicrotask(() => this.#closed || this.#user.progressed?.("lookup"));
    try {
      const all = await addressesOf(host, { order: "ipv4first" });
      if (this.#closed) return;
      const { address, family } = all[failures % all.length]!;
      this.#dealer.connect(`tcp://${family === 6 ? `[${address}]` : address}:${port}`);
    } catch {
      if (!this.#closed) this.#user.broken();
      return;
    }
    this.#user.progressed?.("step");
    this.sending = false;
    this.send();
  }

  async #send(): Promise<void> {
    this.sending = true;
    const user = this.#user;
    const dealer = this.#dealer;
    while (!this.#closed) {
      const urgent = this.#urgent.shift();
      const frame = urgent === undefined ? user.next() : undefined;
      if (urgent === undefined && frame === undefined) break;
      try {
        if (frame === undefined) await dealer.send(urgent!);
        else {
          const { bytes, lent } = frame;
          await dealer.send(lent.length === 0 ? bytes : [bytes, ...(lent as Buffer[])]);
        }
      } catch {
        // A send has no time limit, so it fails only if the socket is closed.
        if (frame !== undefined) user.returned(frame);
        break;
      }
      if (frame !== undefined) user.sent(frame);
    }
    this.sending = false;
    if (!this.#closed) user.idled();
  }

  async #receive(): Promise<void> {
    this.#receiving = true;
    const user = this.#user;
    while (!this.#closed && user.listening) {
      let parts: Buffer[];
      try {
        parts = await this.#dealer.receive();
      } catch {
        break;
      }
      if (parts[0]?.[0] === reversedMagic && !this.#closed) user.carried?.(parts[0], parts.slice(1));
      const message = readLinkFrame(parts[0]);
      if (message !== undefined && !this.#closed) user.received(message);
    }
    this.#receiving = false;
  }
}

/** The events that end a connection, each with the reason if there is one. */
const ends: Partial<Record<Event["type"], [reason?: string]>> = {
  disconnect: [],
  close: [],
  "handshake:error:other": [],
  "handshake:error:auth": [handshakeFailures.key],
  "handshake:error:protocol": [handshakeFailures.mechanism],
};
