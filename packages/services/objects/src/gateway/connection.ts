import type { IncomingMessage } from "node:http";
import { Heartbeat, POLICY, RESTART, SILENCE_MS_MAX } from "@coterie/node-kit/web-server";
import type { WebSocket } from "ws";
import { type Call, type Open, type Problem, type ToClient, VERSION } from "../client/wire.ts";
import { encodeMessage } from "../core/values/json.ts";
import { Channel, type Client, type GatewayParts } from "./channel.ts";
import { parseMessage } from "./parse.ts";

/** How long a client has to confirm that the connection is closed. */
const CLOSE_MS = 1_000;
const TRY_AGAIN: Problem = {
  code: "unavailable",
  message: "The server is still busy with earlier requests.",
};

/** One client's WebSocket. It bounds what the client can make the server hold. */
export class Connection implements Client {
  readonly channels: Map<number, Channel> = new Map();
  readonly request: IncomingMessage;
  readonly #socket: WebSocket;
  readonly #parts: GatewayParts;
  readonly #heartbeat: Heartbeat;
  /** Channels and calls count until their work has ended, even if the client has closed them. */
  #runningChannels = 0;
  #runningCalls = 0;
  readonly #waitingForRoom = new Set<() => void>();
  #cancelTermination: (() => void) | undefined;
  #isClosed = false;

  constructor(socket: WebSocket, request: IncomingMessage, parts: GatewayParts) {
    this.#socket = socket;
    this.request = request;
    this.#parts = parts;
    this.#heartbeat = new Heartbeat(
      parts.later,
      SILENCE_MS_MAX,
      () => socket.ping(undefined, undefined, this.#written),
      () => socket.terminate(),
    );
    socket.on("message", (data) => this.#receive(String(data)));
    socket.on("pong", () => this.#heartbeat.markAlive());
    // `ws` answers each ping frame. The extra message makes these answers subject to the limit of the outbox.
    socket.on("ping", () => this.send({ kind: "pong" }));
    socket.on("close", () => {
      this.#cancelTermination?.();
      this.#end();
    });
    const { callsMax, messageBytesMax } = parts.options;
    this.send({ kind: "limits", version: VERSION, callsMax, messageBytesMax });
  }

  get bufferedBytes(): number {
    return this.#socket.bufferedAmount;
  }

  get isFull(): boolean {
    return this.bufferedBytes > this.#parts.options.outboxBytesMax;
  }

  send(message: ToClient): void {
    if (this.#isClosed) return;
    this.#socket.send(encodeMessage(message), this.#written);
    if (this.isFull) this.#socket.pause();
  }

  whenDrained(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.#waitingForRoom.delete(done);
        signal.removeEventListener("abort", done);
        resolve();
      };
      this.#waitingForRoom.add(done);
      signal.addEventListener("abort", done);
    });
  }

  restart(): void {
    this.#close(RESTART, "The server stops.");
  }

  readonly #written = (): void => {
    if (!this.#socket.isPaused || this.isFull) return;
    // A paused socket receives no pongs, but the client has read data.
    this.#heartbeat.markAlive();
    this.#socket.resume();
    for (const done of [...this.#waitingForRoom]) done();
  };

  #receive(text: string): void {
    if (this.#isClosed) return;
    this.#heartbeat.markAlive();
    const message = parseMessage(text);
    if (message === undefined) this.#close(POLICY, "Invalid message.");
    else if (message.kind === "ping") this.send({ kind: "pong" });
    else if (message.kind === "open") void this.#open(message);
    else if (message.kind === "call") void this.#call(message);
    else this.channels.get(message.channel)?.close();
  }

  async #open(open: Open): Promise<void> {
    const { channel } = open;
    const { objectsMax } = this.#parts.options;
    if (this.channels.has(channel)) return this.#close(POLICY, "This channel is already open.");
    if (this.channels.size >= objectsMax) {
      const message = `A page may have at most ${objectsMax} objects open (objectsMax).`;
      return this.send({ kind: "closed", channel, problem: { code: "limit", message } });
    }
    if (this.#runningChannels >= 2 * objectsMax)
      return this.send({ kind: "closed", channel, problem: TRY_AGAIN });
    const opened = new Channel(this, open, this.#parts, () => this.channels.delete(channel));
    this.channels.set(channel, opened);
    this.#runningChannels++;
    await opened.run();
    this.#runningChannels--;
  }

  async #call(call: Call): Promise<void> {
    const { channel, id } = call;
    if (this.#runningCalls >= this.#parts.options.callsMax)
      return this.send({ kind: "error", channel, id, problem: TRY_AGAIN });
    this.#runningCalls++;
    // If the channel has been closed in the meantime, the client sends the call again on its next channel.
    await this.channels.get(channel)?.call(call);
    this.#runningCalls--;
  }

  #close(code: number, reason: string): void {
    if (this.#isClosed) return;
    this.#end();
    this.#socket.close(code, reason);
    this.#cancelTermination = this.#parts.later(CLOSE_MS, () => this.#socket.terminate());
  }

  #end(): void {
    this.#isClosed = true;
    this.#heartbeat.stop();
    for (const channel of this.channels.values()) channel.close();
  }
}
