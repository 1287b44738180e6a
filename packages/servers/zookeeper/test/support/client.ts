import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { op } from "../../src/core/codes.ts";
import { Frames, frameOf } from "../../src/jute/frames.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";

export interface Answer {
  readonly xid: number;
  readonly zxid: number;
  readonly error: number;
  readonly record: JuteReader;
}

export interface Stat {
  readonly mzxid: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly isEphemeral: boolean;
  readonly dataLength: number;
  readonly numChildren: number;
}

export function readStat(record: JuteReader): Stat {
  record.long();
  const mzxid = Number(record.long());
  record.long();
  record.long();
  const [version, cversion, aversion] = [record.int(), record.int(), record.int()];
  const isEphemeral = record.long() !== 0n;
  const stat = {
    mzxid,
    version,
    cversion,
    aversion,
    isEphemeral,
    dataLength: record.int(),
    numChildren: record.int(),
  };
  record.long();
  return stat;
}

async function open(address: string): Promise<Socket> {
  const [host, port] = address.split(":");
  const socket = connect(Number(port), host);
  await once(socket, "connect");
  return socket;
}

/** A client that returns all received frames in order. */
export class Client implements AsyncDisposable {
  readonly #socket: Socket;
  readonly #frames: Frames = new Frames(1 << 24);
  readonly #arrived: Uint8Array[] = [];
  #wake: () => void = () => {};
  #xid = 0;
  session = 0n;
  password: Uint8Array = new Uint8Array(16);
  timeoutMs = 0;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("error", () => {});
    socket.on("close", () => this.#wake());
    socket.on("data", (chunk: Buffer) => {
      this.#frames.add(chunk);
      for (let frame = this.#frames.next(); frame; frame = this.#frames.next()) this.#arrived.push(frame);
      this.#wake();
    });
  }

  /** Opens a session, or continues the one of `before`. */
  static async connect(
    address: string | Socket,
    timeoutMs = 4_000,
    before?: Client,
    readOnly = false,
  ): Promise<Client> {
    const socket = typeof address === "string" ? await open(address) : address;
    const client = new Client(socket);
    // ZooKeeper accepts connections before it is ready, and never responds to some of them.
    socket.setTimeout(10_000, () => socket.destroy());
    const { session = 0n, password = client.password } = before ?? {};
    client.write(
      new JuteWriter().int(0).long(0).int(timeoutMs).long(session).buffer(password).bool(readOnly),
    );
    const reply = new JuteReader((await client.next()) ?? new Uint8Array(0));
    reply.int();
    client.timeoutMs = reply.int();
    client.session = reply.long();
    client.password = reply.buffer()!;
    socket.setTimeout(0);
    return client;
  }

  write(payload: JuteWriter): void {
    this.#socket.write(frameOf(payload.finish()));
  }

  /** The next frame; undefined if the server has closed the connection. */
  async next(): Promise<Uint8Array | undefined> {
    while (this.#arrived.length === 0) {
      if (this.#socket.destroyed) return undefined;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return this.#arrived.shift();
  }

  async answer(): Promise<Answer | undefined> {
    const frame = await this.next();
    const record = frame && new JuteReader(frame);
    return record && { xid: record.int(), zxid: Number(record.long()), error: record.int(), record };
  }

  /** Sends a request without waiting, and returns its xid. */
  send(type: number, record: JuteWriter = new JuteWriter(), xid: number = ++this.#xid): number {
    this.write(new JuteWriter().int(xid).int(type).raw(record.finish()));
    return xid;
  }

  /** Sends a request and returns its reply. Skips watch events. */
  async call(type: number, record?: JuteWriter): Promise<Answer> {
    const xid = this.send(type, record);
    for (;;) {
      const answer = await this.answer();
      if (answer === undefined) throw new Error("the server has closed");
      if (answer.xid === xid) return answer;
    }
  }

  create(path: string, data = "", flags = 0): Promise<Answer> {
    return this.call(op.create, creating(path, data, flags));
  }

  async close(): Promise<void> {
    await this.call(op.closeSession).catch(() => {});
    this.#socket.destroy();
  }

  /** Breaks the connection without closing the session. */
  cut(): void {
    this.#socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
  }
}

export function creating(path: string, data = "", flags = 0): JuteWriter {
  return new JuteWriter().text(path).text(data).int(1).int(31).text("world").text("anyone").int(flags);
}

export const reading = (path: string, watch = false): JuteWriter => new JuteWriter().text(path).bool(watch);
export const setting = (path: string, data: string, version = -1): JuteWriter =>
  new JuteWriter().text(path).text(data).int(version);
export const deleting = (path: string, version = -1): JuteWriter => new JuteWriter().text(path).int(version);

/** Sends a four-letter word and returns the answer. */
export async function ask(address: string, word: string): Promise<string> {
  const socket = await open(address);
  socket.write(word);
  return text(socket);
}
