import { connect, type Socket } from "node:net";
import type { Cancel, Clock } from "@coterie/ports";
import { readLinkFrame } from "../wire/link-frame.ts";
import type { ZmqSettings } from "../zmq/options.ts";
import { answerBytesMax, type Connection, type ConnectionUser } from "../zmq/sockets.ts";
import { endpointOf } from "./endpoint.ts";
import type { Mechanism } from "./handshake.ts";
import { noParts, Session, type SessionSettings } from "./session.ts";
import { isLocalError, Watchdog } from "./watchdog.ts";

const sessionSettings: SessionSettings = { type: "DEALER", messageBytesMax: answerBytesMax, partsMax: 16 };
/** All DEALERs read into this buffer. A session copies what it keeps. */
const readBuffer = Buffer.allocUnsafeSlow(4_096);
/** Frames that are waiting share one system call, up to about this many bytes. */
const writeBytesTarget = 512 * 1024;
const nothing = Buffer.alloc(0);

/** A DEALER over node:net. It writes in the caller's turn, and stops taking frames while the kernel's buffer is full. */
export class NetConnection implements Connection {
  readonly ended: Promise<void>;
  sending = false;
  readonly #socket: Socket;
  readonly #session: Session;
  readonly #user: ConnectionUser;
  readonly #clock: Clock;
  readonly #watchdog: Watchdog;
  /** Control messages of the link, which are sent before any records. */
  readonly #urgent: Buffer[][] = [];
  /** Cancels the time limit for connecting, or for lingering. */
  #cancel: Cancel;
  #phase: "handshake" | "open" | "closed" = "handshake";

  constructor(
    address: string,
    mechanism: Mechanism,
    settings: ZmqSettings,
    clock: Clock,
    user: ConnectionUser,
  ) {
    this.#user = user;
    this.#clock = clock;
    const callback = (length: number): boolean => {
      this.#session.receive(readBuffer, length);
      return true;
    };
    const socket = connect({
      ...endpointOf(address),
      noDelay: true,
      onread: { buffer: readBuffer, callback },
    });
    this.#socket = socket;
    if (!settings.keepAlive) socket.unref();
    socket.on("error", (error) => {
      if (this.#phase === "handshake" && isLocalError(error)) user.failed?.(error);
    });
    // The handshake needs the peer's event loop, which may be busy. The user's limit for the first answer covers it.
    this.#cancel = clock.wake(clock.now() + settings.connectTimeoutMs, () => this.#break());
    socket.once("connect", this.#cancel);
    this.ended = new Promise((resolve) =>
      socket.once("close", () => {
        this.#cancel();
        resolve();
      }),
    );
    this.#watchdog = new Watchdog(socket, clock, settings.heartbeatTimeoutMs, () => this.#break());
    this.#session = new Session(socket, mechanism, sessionSettings, {
      ready: () => {
        this.#phase = "open";
        this.send();
      },
      message: (frame) => {
        this.#watchdog.stop();
        const message = readLinkFrame(frame);
        if (message !== undefined && this.#phase === "open") user.received(message);
      },
      ended: (error) => {
        if (this.#session.isInHandshake) user.cutOff?.();
        this.#break(error?.reason);
      },
    });
  }

  sendFirst(message: Buffer | Buffer[]): void {
    if (this.#phase === "open") this.#watchdog.start();
    this.#urgent.push(Array.isArray(message) ? message : [message]);
    this.send();
  }

  send(): void {
    if (this.sending || this.#phase !== "open") return;
    this.sending = true;
    const socket = this.#socket;
    for (let hasMore = true; hasMore && socket.writable; ) {
      socket.cork();
      do hasMore = this.#sendUrgent() || this.#sendFrame();
      while (hasMore && socket.writableLength < writeBytesTarget);
      socket.uncork();
      if (socket.writableLength === 0) continue;
      socket.write(nothing, this.#drained);
      return;
    }
    this.sending = false;
    this.#user.idled();
  }

  listen(): void {
    // The socket is always read, which costs a send nothing.
  }

  close(lingerMs: number): void {
    if (this.#phase === "closed") return;
    const lingers = this.#phase === "open" && lingerMs > 0 && this.#socket.writable;
    this.#phase = "closed";
    this.#watchdog.stop();
    if (!lingers) return this.#session.destroy();
    while (this.#sendUrgent());
    // The peer closes its end when it has read everything. Closing earlier would reset the connection at its next answer.
    this.#socket.end();
    this.#cancel = this.#clock.wake(this.#clock.now() + lingerMs, () => this.#session.destroy());
  }

  #sendUrgent(): boolean {
    const parts = this.#urgent.shift();
    if (parts !== undefined) this.#session.send(parts[0]!, parts.length === 1 ? noParts : parts.slice(1));
    return parts !== undefined;
  }

  #sendFrame(): boolean {
    const frame = this.#user.next();
    if (frame === undefined) return false;
    this.#session.send(frame.bytes, frame.lent);
    this.#user.sent(frame);
    return true;
  }

  readonly #drained = (): void => {
    this.sending = false;
    this.send();
  };

  #break(reason?: string): void {
    if (this.#phase === "closed") return;
    this.close(0);
    this.#user.broken(reason);
  }
}
