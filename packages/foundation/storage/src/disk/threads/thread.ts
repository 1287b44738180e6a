import { Worker } from "node:worker_threads";
import { lengthOf } from "./chunks.ts";

/** The most bytes that one call reads or writes. */
export const callBytesMax: number = 2 ** 20;

/** A function of `node:fs` without the suffix `Sync`, `readEach`, or `script`, whose first argument is the text of a function. */
export interface Request {
  readonly name: string;
  /** `read` and `write` take a descriptor and a position. `readEach` takes a descriptor, positions and lengths. */
  readonly args: readonly unknown[];
  /** What `write` writes, or the one buffer that `read` and `readEach` fill. */
  readonly chunks?: readonly Uint8Array[] | undefined;
}

interface Reply {
  readonly value?: unknown;
  readonly error?: { readonly message: string };
}

type Done = (error: Error | undefined, value?: unknown) => void;

/**
 * The first shared cell says what the thread has to do. The second holds the descriptor of a sync, and the third counts the ended
 * syncs. The main thread waits on the third, because it would wake itself by notifying the first.
 */
const [idle, posted, syncing, syncFailed] = [0, 1, 2, 3];

/** Bun and Deno have their own implementations of threads, so they get plain messages only. */
export const isNode: boolean = !process.versions.bun && !process.versions.deno;

// The program is text, so that bundlers need no entry file for it.
const program = `
  const { parentPort, receiveMessageOnPort, workerData: { cells, shared } } = process.getBuiltinModule("node:worker_threads");
  const fs = process.getBuiltinModule("node:fs");
  const failure = (error) => ({ error: { ...error, code: error.code, message: error.message } });
  function readEach(fd, positions, lengths) {
    let at = 0;
    return lengths.map((length, i) => fs.readSync(fd, shared, (at += length) - length, length, positions[i]));
  }
  function answer([name, args, length]) {
    try {
      if (name === "readEach") return { value: readEach(...args) };
      if (name === "script") return { value: process.getBuiltinModule("node:vm").runInThisContext(args[0])(...args.slice(1)) };
      if (name === "realpath") return { value: fs.realpathSync.native(...args) };
      return { value: fs[name + "Sync"](...(length === undefined ? args : [args[0], shared, 0, length, args[1]])) };
    } catch (error) {
      return failure(error);
    }
  }
  if (${!isNode}) parentPort.on("message", (request) => parentPort.postMessage(answer(request)));
  else for (;;) {
    const state = Atomics.load(cells, 0);
    if (state === ${posted}) {
      const reply = answer(receiveMessageOnPort(parentPort).message);
      Atomics.store(cells, 0, ${idle});
      parentPort.postMessage(reply);
    } else if (state === ${syncing}) {
      let reply;
      try { fs.fdatasyncSync(cells[1]); } catch (error) { reply = failure(error); }
      Atomics.store(cells, 0, reply ? ${syncFailed} : ${idle});
      Atomics.add(cells, 2, 1);
      Atomics.notify(cells, 2);
      if (reply) parentPort.postMessage(reply);
    } else Atomics.wait(cells, 0, state);
  }`;

/** A thread that makes one synchronous call at a time. It keeps the process running only during a call. */
export class DiskThread {
  readonly #cells: Int32Array<SharedArrayBuffer> = new Int32Array(new SharedArrayBuffer(12));
  readonly #shared: Uint8Array = new Uint8Array(new SharedArrayBuffer(callBytesMax));
  readonly #worker: Worker;
  #request: Request | undefined;
  #done: Done | undefined;

  constructor(ended: () => void) {
    this.#worker = new Worker(program, {
      eval: true,
      name: "coterie disk",
      workerData: { cells: this.#cells, shared: this.#shared },
      // These two keep the application's preloaded modules out of the thread.
      execArgv: ["--no-warnings"],
      env: {},
      // A file outlives the thread that has opened it.
      trackUnmanagedFds: false,
      resourceLimits: { maxYoungGenerationSizeMb: 2 },
    });
    let cause: unknown;
    this.#worker.on("message", (reply: Reply) => this.#receive(reply));
    this.#worker.on("error", (error) => {
      cause = error;
    });
    this.#worker.on("exit", () => {
      ended();
      this.#finish(new Error("the thread for the disk has ended during the call", { cause }));
    });
  }

  /** False as soon as the call has returned, even if the event loop has not seen the reply yet. */
  get isInCall(): boolean {
    return Atomics.load(this.#cells, 0) !== idle;
  }

  /** Calls `done` later. Throws if an argument cannot be sent. */
  run(request: Request, done: Done): void {
    const { name, args, chunks } = request;
    // Every durable write waits for a sync, so a sync needs no message.
    const isSync = name === "fdatasync";
    if (name === "write") this.#share(chunks!);
    if (isSync) this.#cells[1] = args[0] as number;
    else this.#worker.postMessage([name, args, chunks && lengthOf(chunks)]);
    this.#request = request;
    this.#done = done;
    this.#worker.ref();
    // The wait begins first. Otherwise a quick sync could end without a turn of the event loop, and a loop of writes would block it.
    if (isSync) void this.#awaitSync(request);
    Atomics.store(this.#cells, 0, isSync ? syncing : posted);
    Atomics.notify(this.#cells, 0);
  }

  end(): void {
    void this.#worker.terminate();
  }

  #share(chunks: readonly Uint8Array[]): void {
    let at = 0;
    // Into shared memory, `set` copies unaligned bytes one by one, which takes seven times as long.
    for (const chunk of chunks) at += Buffer.prototype.copy.call(chunk, this.#shared, at);
  }

  async #awaitSync(request: Request): Promise<void> {
    // The notification of the previous sync may come late. A failure arrives as a message, perhaps before the notification.
    for (let state = syncing, ended = Atomics.load(this.#cells, 2); state === syncing;) {
      await Atomics.waitAsync(this.#cells, 2, ended).value;
      if (this.#request !== request) return;
      // The count is read before the state, so that a sync which ends in between still ends the next wait.
      ended = Atomics.load(this.#cells, 2);
      state = Atomics.load(this.#cells, 0);
      if (state === idle) this.#finish(undefined);
    }
  }

  #receive({ value, error }: Reply): void {
    if (error) return this.#finish(Object.assign(new Error(error.message), error));
    const { name, chunks } = this.#request ?? {};
    const bytes = chunks?.[0];
    if (name === "read") bytes!.set(this.#shared.subarray(0, value as number));
    if (name === "readEach") bytes!.set(this.#shared.subarray(0, bytes!.length));
    this.#finish(undefined, value);
  }

  #finish(error: Error | undefined, value?: unknown): void {
    const done = this.#done;
    this.#request = undefined;
    this.#done = undefined;
    this.#worker.unref();
    done?.(error, value);
  }
}
