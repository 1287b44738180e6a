import { code, op } from "../src/core/codes.ts";
import { JuteReader } from "../src/jute/reader.ts";
import { JuteWriter } from "../src/jute/writer.ts";
import { admit } from "../src/node/connection.ts";
import type { Server } from "../src/node/server.ts";
import { creating, reading, readStat, setting } from "../test/support/client.ts";
import { MemorySocket } from "./memory-socket.ts";

const eventXid = -1;
const setWatchesXid = -8;
const timeoutMs = 10_000;
const passwordBytes = 16;

interface Answer {
  readonly error: number;
  readonly record: JuteReader;
}

/** A client's session, which moves between servers. It checks everything that it receives against what it has received before. */
export class Session {
  /** The first violation. */
  fault: string | undefined;
  #id = 0n;
  #password: Uint8Array = new Uint8Array(passwordBytes);
  #zxid = 0;
  /** By path: the zxid of the latest change that it has seen or made. */
  readonly #seen: Map<string, number> = new Map();
  /** By path: the zxid that it had seen when it set the watch. */
  readonly #watched: Map<string, number> = new Map();
  #server: Server | undefined;
  #socket: MemorySocket | undefined;
  #onReply: ((frame: Uint8Array | undefined) => void) | undefined;

  /** Changes or creates a node, and returns its version. */
  async write(server: Server, path: string, value: string): Promise<number> {
    await this.#reach(server);
    const set = await this.#call(op.setData, setting(path, value));
    if (set.error === code.noNode) {
      const { error, record } = await this.#call(op.create2, creating(path, value));
      if (error !== code.ok) throw new Error(`refused with ${error}`);
      record.text();
      return this.#see(path, record);
    }
    if (set.error !== code.ok) throw new Error(`refused with ${set.error}`);
    return this.#see(path, set.record);
  }

  /** Reads a node and watches it. Returns its version, or -1 if it does not exist. */
  async read(server: Server, path: string): Promise<number> {
    await this.#reach(server);
    const { error, record } = await this.#call(op.getData, reading(path, true));
    if (error === code.noNode) {
      if (this.#seen.has(path)) this.fault ??= `${path} was seen earlier, but does not exist`;
      return -1;
    }
    record.buffer();
    const version = this.#see(path, record);
    this.#watched.set(path, this.#seen.get(path)!);
    return version;
  }

  #see(path: string, record: JuteReader): number {
    const { mzxid, version } = readStat(record);
    const before = this.#seen.get(path) ?? 0;
    if (mzxid < before) this.fault ??= `${path} went back from ${before} to ${mzxid}`;
    const watched = this.#watched.get(path);
    if (watched !== undefined && mzxid > watched)
      this.fault ??= `the change ${mzxid} of ${path} was seen before the watch set at ${watched} fired`;
    this.#seen.set(path, mzxid);
    return version;
  }

  /** Connects to this server if necessary. Closing the old connection cancels an earlier call that is still pending. */
  async #reach(server: Server): Promise<void> {
    if (this.#server === server && this.#socket?.destroyed === false && this.#onReply === undefined) return;
    this.#leave();
    this.#server = server;
    const socket = new MemorySocket((frame) => this.#socket === socket && this.#hear(frame));
    socket.on("close", () => this.#socket === socket && this.#onReply?.(undefined));
    this.#socket = socket;
    admit(server, socket.asSocket);
    const hello = new JuteWriter().int(0).long(this.#zxid).int(timeoutMs).long(this.#id);
    const welcome = new JuteReader(await this.#ask(hello.buffer(this.#password).bool(true)));
    welcome.int();
    welcome.int();
    this.#id = welcome.long();
    if (this.#id === 0n) {
      this.#begin();
      throw new Error("the session has ended");
    }
    this.#password = welcome.buffer()!;
    if (this.#watched.size > 0) await this.#watchAgain();
  }

  #leave(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#onReply = undefined;
    socket?.destroy();
  }

  #begin(): void {
    this.#leave();
    this.#password = new Uint8Array(passwordBytes);
    this.#zxid = 0;
    this.#seen.clear();
    this.#watched.clear();
  }

  async #watchAgain(): Promise<void> {
    const request = new JuteWriter().int(setWatchesXid).int(op.setWatches).long(this.#zxid);
    request.vector([...this.#watched.keys()], (path) => request.text(path));
    await this.#answer(request.int(0).int(0));
  }

  #call(type: number, record: JuteWriter): Promise<Answer> {
    return this.#answer(new JuteWriter().int(1).int(type).raw(record.finish()));
  }

  async #answer(request: JuteWriter): Promise<Answer> {
    const record = new JuteReader(await this.#ask(request));
    record.int();
    const zxid = Number(record.long());
    if (zxid < this.#zxid) this.fault ??= `a reply with zxid ${zxid} came after one with ${this.#zxid}`;
    this.#zxid = Math.max(this.#zxid, zxid);
    return { error: record.int(), record };
  }

  #ask(request: JuteWriter): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#onReply = (frame) => {
        this.#onReply = undefined;
        if (frame === undefined) reject(new Error("the connection was closed"));
        else resolve(frame);
      };
      this.#socket!.sendFrame(request.finish());
    });
  }

  /** Watch events arrive between the replies, before the change can be seen. */
  #hear(frame: Uint8Array): void {
    const record = new JuteReader(frame);
    if (record.int() !== eventXid) return this.#onReply?.(frame.slice());
    record.long();
    record.int();
    record.int();
    record.int();
    this.#watched.delete(record.text());
  }
}
