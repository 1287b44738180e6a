// The floor of a replicated write in Node.js: three processes that only send, write, sync and answer. They have no elections,
// checksums, state or time limits. Links use TLS with a pre-shared key, and files are filled with zeros in advance.
// This file is also the program of each process.
import { type ChildProcess, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { fdatasync, fdatasyncSync, openSync, writeSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, createServer, type TLSSocket } from "node:tls";
import { freePorts } from "@coterie/test-support";
import { type Figures, type Load, load, type Turn, turn } from "./group/load.ts";
import { serve } from "./group/orders.ts";

type Order =
  | { readonly do: "lead" | "follow"; readonly file: string; readonly port: number; readonly key: string }
  | { readonly do: "load"; readonly callers: number; readonly durationMs: number }
  | { readonly do: "turn"; readonly load: Load }
  | { readonly do: "usage" };
type Write = () => Promise<void>;

/** A message has a kind (1 byte), a number (4) and the length of its entries (4). */
const headerBytes = 9;
const kinds = { append: 0, synced: 1, propose: 2, committed: 3 } as const;
/** About the size of a put of 100 bytes. */
const entry = Buffer.alloc(128, "v");
const fileBytes = 2 ** 24;
const tls = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const;

function send(socket: TLSSocket, kind: number, number: number, entries: Buffer = Buffer.alloc(0)): void {
  const message = Buffer.allocUnsafe(headerBytes + entries.length);
  message[0] = kind;
  message.writeUInt32LE(number, 1);
  message.writeUInt32LE(entries.length, 5);
  entries.copy(message, headerBytes);
  socket.write(message);
}

function receive(socket: TLSSocket, handle: (kind: number, number: number, entries: Buffer) => void): void {
  let rest: Buffer = Buffer.alloc(0);
  socket.setNoDelay(true);
  // The processes end in any order.
  socket.on("error", () => process.exit());
  socket.on("data", (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes) {
      const end = headerBytes + rest.readUInt32LE(5);
      if (rest.length < end) return;
      handle(rest[0]!, rest.readUInt32LE(1), rest.subarray(headerBytes, end));
      rest = rest.subarray(end);
    }
  });
}

/** Returns a function that writes entries up to an index. One sync runs at a time, for all writes before it. */
function openLog(file: string, synced: (index: number) => void): (entries: Buffer, index: number) => void {
  const fd = openSync(file, "w");
  writeSync(fd, Buffer.alloc(fileBytes));
  fdatasyncSync(fd);
  let [offset, written, isSyncing] = [0, 0, false];
  const sync = (): void => {
    const index = written;
    isSyncing = true;
    fdatasync(fd, (error) => {
      if (error) throw error;
      isSyncing = false;
      synced(index);
      if (written > index) sync();
    });
  };
  return (entries, index) => {
    if (offset + entries.length > fileBytes) offset = 0;
    offset += writeSync(fd, entries, 0, entries.length, offset);
    written = index;
    if (!isSyncing) sync();
  };
}

/** Returns a call that passes the entries of all callers of one turn to `flush`, which calls `done` once they are committed. */
function batching(flush: (entries: Buffer, done: () => void) => void): Write {
  let callers: (() => void)[] = [];
  const end = (): void => {
    const batch = callers;
    callers = [];
    flush(Buffer.concat(batch.map(() => entry)), () => {
      for (const resolve of batch) resolve();
    });
  };
  return () => new Promise((resolve) => callers.push(resolve) === 1 && process.nextTick(end));
}

async function lead(file: string, port: number, psk: Buffer): Promise<Write> {
  const followers: TLSSocket[] = [];
  const durable = [0, 0, 0];
  const waiting: (() => void)[] = [];
  let [last, committed] = [0, 0];
  const synced = (member: number, index: number): void => {
    durable[member] = index;
    for (const majority = durable.toSorted((a, b) => a - b)[1]!; committed < majority; committed++)
      waiting.shift()!();
  };
  const write = openLog(file, (index) => synced(0, index));
  const append = (entries: Buffer, done: () => void): void => {
    waiting.push(done);
    last++;
    for (const follower of followers) send(follower, kinds.append, last, entries);
    write(entries, last);
  };
  const server = createServer({ ...tls, pskCallback: () => psk }, (socket) => {
    const member = followers.push(socket);
    receive(socket, (kind, number, entries) => {
      if (kind === kinds.synced) synced(member, number);
      else append(entries, () => send(socket, kinds.committed, 0));
    });
    // Tells the follower that it gets all entries from now on.
    send(socket, kinds.committed, 0);
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return batching(append);
}

async function follow(file: string, port: number, psk: Buffer): Promise<Write> {
  const write = openLog(file, (index) => send(socket, kinds.synced, index));
  const pskCallback = () => ({ psk, identity: "bare" });
  const socket = connect({
    ...tls,
    host: "127.0.0.1",
    port,
    pskCallback,
    checkServerIdentity: () => undefined,
  });
  const waiting: (() => void)[] = [];
  receive(socket, (kind, number, entries) =>
    kind === kinds.append ? write(entries, number) : waiting.shift()!(),
  );
  await new Promise<void>((resolve) => waiting.push(resolve));
  return batching((entries, done) => {
    waiting.push(done);
    send(socket, kinds.propose, 0, entries);
  });
}

/** Three bare processes on loopback, with their files in a temporary folder. */
export class BareGroup implements AsyncDisposable {
  readonly #directory: string;
  /** The leader is the first. */
  readonly #members: ChildProcess[] = [0, 1, 2].map(() => fork(import.meta.filename));

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async start(): Promise<BareGroup> {
    const directory = await mkdtemp(join(tmpdir(), "coterie-bare-"));
    const group = new BareGroup(directory);
    const [port] = (await freePorts(1)) as [number];
    const key = randomBytes(32).toString("hex");
    for (const n of [0, 1, 2])
      await group.#ask(n, { do: n === 0 ? "lead" : "follow", file: join(directory, `${n}`), port, key });
    return group;
  }

  get pids(): number[] {
    return this.#members.map(({ pid }) => pid!);
  }

  #ask<Answer>(member: number, order: Order): Promise<Answer> {
    const child = this.#members[member]!;
    return new Promise((resolve, reject) => {
      const exited = (code: number | null): void => reject(new Error(`a bare process exited with ${code}`));
      child.once("exit", exited).once("message", (answer) => {
        child.off("exit", exited);
        resolve(answer as Answer);
      });
      child.send(order);
    });
  }

  /** Writes from the leader's process or from a follower's process. */
  load(from: "leader" | "follower", callers: number, durationMs: number): Promise<Figures> {
    return this.#ask(from === "leader" ? 0 : 1, { do: "load", callers, durationMs });
  }

  /** Writes from one member's process. The member 0 is the leader. */
  turn(member: number, load: Load): Promise<Turn> {
    return this.#ask(member, { do: "turn", load });
  }

  /** The processor time of the three processes since their start, in milliseconds. */
  async processorMs(): Promise<number> {
    const used = await Promise.all([0, 1, 2].map((n) => this.#ask<number>(n, { do: "usage" })));
    return used.reduce((sum, ms) => sum + ms);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.#members.filter((child) => child.exitCode === null && child.signalCode === null);
    await Promise.all(running.map((child) => child.kill() && once(child, "exit")));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

if (process.argv[1] === import.meta.filename) {
  let write: Write;
  serve<Order>(async (order) => {
    if (order.do === "load") return load(order.callers, order.durationMs, write);
    if (order.do === "turn") return turn(order.load, write);
    if (order.do === "usage") return (process.cpuUsage().user + process.cpuUsage().system) / 1000;
    write = await (order.do === "lead" ? lead : follow)(
      order.file,
      order.port,
      Buffer.from(order.key, "hex"),
    );
    return null;
  });
}
