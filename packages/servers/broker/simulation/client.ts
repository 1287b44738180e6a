import type { Arguments, Method, MethodName } from "../src/amqp/methods.ts";
import { readProperties } from "../src/amqp/properties.ts";
import { admit } from "../src/amqp091/connection.ts";
import { frameType } from "../src/amqp091/frames.ts";
import type { Server } from "../src/node/server.ts";
import { declare, empty, subscribe } from "../test/support/harness.ts";
import { MemorySocket } from "./memory-socket.ts";

export const queue = "work";
/** Gets a copy of each message. It is short, so that retention overtakes its consumers. */
export const stream = "history";
const streamArguments = new Map<string, string | number>([
  ["x-queue-type", "stream"],
  ["x-max-length-bytes", 100],
]);
const prefetch = 3;

/** What clients know of each message, by its text. */
export interface Known {
  readonly confirmed: Set<string>;
  /** Acknowledged, and the broker has answered a later request. */
  readonly settled: Set<string>;
  readonly arrived: Set<string>;
  /** The text at each offset of the stream. */
  readonly history: Map<bigint, string>;
  fault: string | undefined;
  /** Number of the last message. It makes texts unique, because operations may be repeated. */
  last: number;
}

export function nothingKnown(): Known {
  return {
    confirmed: new Set(),
    settled: new Set(),
    arrived: new Set(),
    history: new Map(),
    fault: undefined,
    last: 0,
  };
}

/** A client of one node that publishes with confirms and consumes. It ends with its connection. */
export class Client {
  readonly #socket: MemorySocket;
  readonly #known: Known;
  readonly #answers: Map<MethodName, () => void> = new Map();
  readonly #unconfirmed: Map<number, { readonly text: string; readonly done: () => void }> = new Map();
  readonly #lost: Set<(error: Error) => void> = new Set();
  #consumes = false;
  #published = 0;
  /** The offset of the latest delivery from the stream. */
  #offset = -1n;
  #delivered: Arguments<"basic.deliver"> | undefined;
  /** Acknowledged since the last answered request. */
  #acknowledged: string[] = [];
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(server: Server, known: Known) {
    this.#known = known;
    this.#socket = new MemorySocket((frame, method) => {
      if (method !== undefined) this.#hear(method);
      else if (frame.type === frameType.header) this.#noteOffset(frame.payload);
      else if (frame.type === frameType.body) this.#arrive(Buffer.from(frame.payload).toString());
    });
    this.#socket.on("close", () => {
      for (const reject of this.#lost) reject(new Error("the connection was closed"));
    });
    admit(server, this.#socket.asSocket);
  }

  get isGone(): boolean {
    return this.#socket.destroyed;
  }

  leave(): void {
    this.#socket.destroy();
  }

  static async enter(server: Server, known: Known): Promise<Client> {
    const client = new Client(server, known);
    const socket = client.#socket;
    await client.#ask("connection.start", () => socket.sendProtocolHeader());
    const response = Buffer.from("\0guest\0guest");
    const login = { clientProperties: empty, mechanism: "PLAIN", response, locale: "en_US" };
    await client.#ask("connection.tune", () => socket.request(0, "connection.start-ok", login));
    socket.request(0, "connection.tune-ok", { channelMax: 0, frameMax: 0, heartbeat: 0 });
    await client.#ask("connection.open-ok", () => socket.request(0, "connection.open", { vhost: "/" }));
    socket.request(1, "channel.open", {});
    socket.request(1, "queue.declare", { ...declare, queue, nowait: true });
    socket.request(1, "queue.declare", {
      ...declare,
      queue: stream,
      arguments: streamArguments,
      nowait: true,
    });
    const unanswered = { key: "1", nowait: true, arguments: empty };
    socket.request(1, "exchange.declare", {
      ...declare,
      exchange: "hash",
      type: "x-consistent-hash",
      internal: false,
      nowait: true,
    });
    socket.request(1, "exchange.bind", { ...unanswered, source: "amq.fanout", destination: "hash" });
    socket.request(1, "queue.bind", { ...unanswered, exchange: "hash", queue });
    socket.request(1, "queue.bind", { ...unanswered, exchange: "amq.fanout", queue: stream });
    socket.request(1, "basic.qos", { size: 0, count: prefetch, global: false });
    await client.#ask("confirm.select-ok", () => socket.request(1, "confirm.select", { nowait: false }));
    return client;
  }

  /** Starts a consumer of the queue, and one of the stream. */
  consume(): void {
    if (this.#consumes || this.isGone) return;
    this.#consumes = true;
    this.#socket.request(1, "basic.consume", { ...subscribe, queue, tag: "c", nowait: true });
    const fromFirst = new Map([["x-stream-offset", "first"]]);
    this.#socket.request(1, "basic.consume", {
      ...subscribe,
      queue: stream,
      tag: stream,
      nowait: true,
      arguments: fromFirst,
    });
  }

  #ask(answer: MethodName, say: () => void): Promise<void> {
    return this.#unlessLost((done) => {
      this.#answers.set(answer, done);
      say();
    });
  }

  #unlessLost(begin: (done: () => void) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.isGone) return reject(new Error("the connection was closed"));
      this.#lost.add(reject);
      begin(() => {
        this.#lost.delete(reject);
        resolve();
      });
    });
  }

  /** Resolves once the message is confirmed. */
  publish(what: string): Promise<void> {
    const text = `${what} ${++this.#known.last}`;
    return this.#unlessLost((done) => {
      this.#unconfirmed.set(++this.#published, { text, done });
      const about = { exchange: "amq.fanout", key: text, mandatory: false, immediate: false };
      this.#socket.request(1, "basic.publish", about, text);
    });
  }

  /** Resolves once the broker has carried out all earlier requests of this client. */
  settle(): Promise<void> {
    const settled = this.#turn.then(async () => {
      const acknowledged = this.#acknowledged;
      this.#acknowledged = [];
      await this.#ask("basic.qos-ok", () =>
        this.#socket.request(1, "basic.qos", { size: 0, count: prefetch, global: false }),
      );
      for (const text of acknowledged) this.#known.settled.add(text);
    });
    this.#turn = settled.catch(() => {});
    return settled;
  }

  #hear({ name, args }: Method): void {
    if (name === "basic.deliver") this.#delivered = args;
    else if (name === "basic.ack") {
      for (const [number, { text, done }] of this.#unconfirmed) {
        if (args.multiple ? number > args.tag : number !== args.tag) continue;
        this.#unconfirmed.delete(number);
        this.#known.confirmed.add(text);
        done();
      }
    } else if (name === "channel.close") this.#known.fault ??= `a client's channel was closed: ${args.text}`;
    else if (name === "connection.close") this.leave();
    const answered = this.#answers.get(name);
    this.#answers.delete(name);
    answered?.();
  }

  #noteOffset(contentHeader: Uint8Array): void {
    const offset = readProperties(contentHeader.subarray(12)).headers?.get("x-stream-offset");
    if (typeof offset !== "bigint") return;
    if (offset <= this.#offset) this.#known.fault ??= `offset ${offset} was delivered after ${this.#offset}`;
    this.#offset = offset;
  }

  #arrive(text: string): void {
    const { settled, arrived, history } = this.#known;
    const { tag, consumer } = this.#delivered!;
    if (consumer === stream) {
      const before = history.get(this.#offset) ?? text;
      if (before !== text) this.#known.fault ??= `offset ${this.#offset} was ${before}, and now is ${text}`;
      history.set(this.#offset, text);
    } else {
      if (settled.has(text)) this.#known.fault ??= `${text} was delivered again after it was acknowledged`;
      arrived.add(text);
    }
    // Not synchronously, because an entry is being applied.
    queueMicrotask(() => {
      if (this.isGone) return;
      this.#socket.request(1, "basic.ack", { tag, multiple: false });
      if (consumer !== stream) this.#acknowledged.push(text);
    });
  }
}
