import type { Socket } from "node:net";
import type { Cancel, Clock } from "@coterie/ports";

/** How often the system asks for a client whose heartbeats cannot be heard. */
const probeMs = 30_000;
/** A timer that is later than this shows that the process was suspended. */
const lateMs = 500;
const noBytes = Buffer.alloc(0);

/** Finds out whether a client is still there, also while the node does not read its requests. */
export class Silence {
  readonly #node: { readonly clock: Clock; readonly isBusy: boolean };
  readonly #socket: Socket;
  #heardAt: number;
  /** The bytes that were in the socket's buffer at the last look. */
  #unread = 0;
  #hasHeartbeats = true;
  /** Defined while the node has paused reading. */
  #cancelProbe: Cancel | undefined;

  constructor(node: { readonly clock: Clock; readonly isBusy: boolean }, socket: Socket) {
    this.#node = node;
    this.#socket = socket;
    this.#heardAt = node.clock.now();
    socket.on("close", () => this.#cancelProbe?.());
  }

  get isHeld(): boolean {
    return this.#cancelProbe !== undefined;
  }

  /** A paused socket still receives heartbeats, until its buffer is full. */
  get #isDeaf(): boolean {
    return this.isHeld && this.#socket.readableLength >= this.#socket.readableHighWaterMark;
  }

  heard(): void {
    this.#heardAt = this.#node.clock.now();
    this.#unread = this.#socket.readableLength;
  }

  /** How long the client has sent nothing, although it could have. */
  measure(): number {
    const hasSent = this.#socket.readableLength > this.#unread;
    if (hasSent || this.#isDeaf || (this.isHeld && this.#node.isBusy)) this.heard();
    return this.#node.clock.now() - this.#heardAt;
  }

  /** Calls `onSilent` once the client has been silent for `limitMs`. A limit of 0 turns heartbeats off. */
  watch(limitMs: number, onSilent: () => void): Cancel {
    const { clock } = this.#node;
    let cancel: Cancel = () => {};
    const wait = (ms: number): void => {
      const at = clock.now() + ms;
      cancel = clock.wake(at, () => {
        // Data may be unread after the process was suspended, so the silence is counted from now on.
        if (clock.now() - at > lateMs) this.heard();
        const left = limitMs - this.measure();
        if (left > 0) wait(left);
        else onSilent();
      });
    };
    this.heard();
    if (limitMs > 0) wait(limitMs);
    else this.relyOnTcp();
    return () => cancel();
  }

  /** Emits what a silent client has sent during the pause. It may have sent its last messages, and wait for the end. */
  readRest(): void {
    while (this.isHeld && this.#socket.readableLength > 0) if (this.#socket.read() === null) return;
  }

  /** For a client that has turned heartbeats off. */
  relyOnTcp(): void {
    this.#hasHeartbeats = false;
    this.#socket.setKeepAlive(true, probeMs);
  }

  /** Called when the node pauses reading. */
  hold(): void {
    if (!this.isHeld && !this.#socket.destroyed) this.#scheduleProbe();
  }

  release(): void {
    this.#cancelProbe?.();
    this.#cancelProbe = undefined;
    this.heard();
  }

  #scheduleProbe(): void {
    const { clock } = this.#node;
    this.#cancelProbe = clock.wake(clock.now() + probeMs, () => {
      this.#scheduleProbe();
      const socket = this.#socket;
      if (this.#hasHeartbeats && !this.#isDeaf) return;
      socket.setKeepAlive(true, probeMs);
      // Without a read, only a write reveals that the connection is broken.
      if (socket.writable && socket.writableLength === 0) socket.write(noBytes);
    });
  }
}
