import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { addAbortSignal } from "node:stream";
import { op } from "../core/codes.ts";
import { ZooKeeperImportError } from "../errors.ts";
import { Frames, frameOf } from "../jute/frames.ts";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";

/** The reply to one request. */
export interface Answer {
  readonly zxid: number;
  readonly error: number;
  readonly record: JuteReader;
}

/** The largest reply that is accepted. Servers never send more than this. */
const answerBytesMax = 2 ** 30;
const sessionMs = 30_000;
const passwordBytes = 16;

/** A client of a running ZooKeeper. Sends several requests without waiting for each reply. */
export class Source implements Disposable {
  readonly #address: string;
  readonly #socket: Socket;
  readonly #frames: Frames = new Frames(answerBytesMax);
  readonly #arrived: Uint8Array[] = [];
  #wake: () => void = () => {};

  private constructor(address: string, socket: Socket) {
    this.#address = address;
    this.#socket = socket;
    socket.on("error", () => {});
    socket.on("close", () => this.#wake());
    socket.on("data", (chunk: Buffer) => {
      this.#frames.add(chunk);
      for (let frame = this.#frames.next(); frame; frame = this.#frames.next()) this.#arrived.push(frame);
      this.#wake();
    });
  }

  /** `auths`: `user:password`, for the scheme `digest`. Throws `ZooKeeperImportError`. */
  static async open(address: string, auths: readonly string[], signal?: AbortSignal): Promise<Source> {
    const [, host, port] = /^\[?([^\]]+)\]?:(\d+)$/.exec(address) ?? [];
    if (host === undefined)
      throw new ZooKeeperImportError(`The source must be HOST:PORT, not ${JSON.stringify(address)}.`);
    const socket = connect(Number(port), host);
    socket.setTimeout(sessionMs, () => socket.destroy(new Error("the server does not respond")));
    try {
      await once(socket, "connect", signal ? { signal } : {});
    } catch (cause) {
      socket.destroy();
      throw new ZooKeeperImportError(`Cannot connect to ${address}. Is ZooKeeper running there?`, {
        cause,
      });
    }
    const source = new Source(address, socket);
    if (signal) addAbortSignal(signal, socket);
    const password = new Uint8Array(passwordBytes);
    source.#write(new JuteWriter().int(0).long(0).int(sessionMs).long(0).buffer(password).bool(false));
    await source.#next();
    for (const auth of auths) {
      source.#write(new JuteWriter().int(-4).int(op.auth).int(0).text("digest").buffer(Buffer.from(auth)));
      await source.#answer();
    }
    return source;
  }

  #write(payload: JuteWriter): void {
    this.#socket.write(frameOf(payload.finish()));
  }

  async #next(): Promise<Uint8Array> {
    while (this.#arrived.length === 0) {
      if (this.#socket.destroyed)
        throw new ZooKeeperImportError(`${this.#address} has closed the connection. Start the import again.`);
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return this.#arrived.shift()!;
  }

  async #answer(): Promise<Answer> {
    const record = new JuteReader(await this.#next());
    record.int();
    return { zxid: Number(record.long()), error: record.int(), record };
  }

  /** Sends the same request for all paths, and returns the replies in order. */
  async request(type: number, paths: readonly string[]): Promise<Answer[]> {
    for (const [xid, path] of paths.entries()) {
      const request = new JuteWriter()
        .int(xid + 1)
        .int(type)
        .text(path);
      this.#write(type === op.getAcl ? request : request.bool(false));
    }
    const answers: Answer[] = [];
    for (const _ of paths) answers.push(await this.#answer());
    return answers;
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
