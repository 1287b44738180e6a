import { Worker } from "node:worker_threads";
import {
  describeError,
  type ErrorInfo,
  endsWithin,
  errorText,
  type Host,
  rebuildError,
  systemClock,
  within,
  withoutContext,
} from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { activeTracer, NonRetryableError } from "@coterie/service-kit/internal";
import type { TaskContext } from "./attempts.ts";
import { childForThread } from "./lost-outputs.ts";
import { packForThread, packingSource, unpackFromThread } from "./thread-values.ts";

/** A thread that computes may report progress faster than this process can receive it. */
const progressMs = 50;
/** How long a handler may clean up after its signal was aborted. It is less than the time after which a handler loses its slot. */
const graceMs = 3_000;
/** How long a closing worker waits for that, because the process may exit next. */
const closingMs = 250;

// The program is text, so that bundlers need no entry file for it. `postMessage` would drop an error's name and code.
const program = `(load) => {
  const { parentPort, workerData: { url, hasReadSignal } } = process.getBuiltinModule("node:worker_threads");
  const { pack, unpack } = ${packingSource};
  const post = (type, value) => parentPort.postMessage({ type, packed: pack(value) });
  const isPlain = ([, value]) => ["string", "number", "boolean"].includes(typeof value);
  const describe = (thrown, depth = 0) => {
    if (typeof thrown !== "object" || thrown === null) return { name: "Error", message: String(thrown), fields: {} };
    const fields = Object.fromEntries(Object.entries(thrown).filter(isPlain));
    const { name = "Error", message = JSON.stringify(fields), stack, cause, errors } = thrown;
    const inner = (error) => describe(error, depth + 1);
    return {
      name: String(name), message: String(message), code: fields.code, stack: stack && String(stack), fields,
      isFinal: Symbol.for("coterie.objects.NonRetryableError") in thrown,
      cause: cause != null && depth < 4 ? inner(cause) : undefined,
      errors: thrown instanceof AggregateError && depth < 2 ? errors.slice(0, 8).map(inner) : undefined,
    };
  };
  // If the thread has an OpenTelemetry SDK of its own, the handler's spans become children of the attempt's span.
  const inTrace = (trace, act) => {
    const { context, propagation } = globalThis[Symbol.for("opentelemetry.js.api.1")] ?? {};
    const getter = { keys: Object.keys, get: (headers, name) => headers[name] };
    let hasRun = false;
    const once = () => void (hasRun || ((hasRun = true), act()));
    try { if (trace && context && propagation) context.with(propagation.extract(context.active(), trace, getter), once); }
    catch (error) { process.emitWarning(error); }
    once();
  };
  const childOf = ({ refusal, ...child }) => !refusal ? child : {
    ...child,
    get output() {
      throw Object.assign(new Error(refusal), { name: "NonRetryableError", [Symbol.for("coterie.objects.NonRetryableError")]: true });
    },
  };
  const writes = [];
  let stopping;
  const run = async (handler, task) => {
    const { signal } = (stopping = new AbortController());
    let isOver = false, latest, timer, nextAt = 0;
    const report = () => {
      clearTimeout(timer);
      const waiting = latest;
      [latest, timer, nextAt] = [undefined, undefined, performance.now() + ${progressMs}];
      try { if (waiting) post("progress", waiting.value); } catch (error) { process.emitWarning(error); }
    };
    const late = (call) => "A handler has called " + call + " after it had ended. Is an await missing?";
    try {
      const output = await handler({
        ...task,
        children: task.children.map(childOf),
        get signal() {
          if (!isOver) Atomics.store(hasReadSignal, 0, 1);
          return signal;
        },
        progress(value) {
          if (isOver) return;
          latest = { value };
          if (performance.now() >= nextAt) report();
          else timer ??= setTimeout(report, ${progressMs});
        },
        write(chunk) {
          if (isOver) return Promise.resolve(process.emitWarning(late("write")));
          if (signal.aborted) return Promise.resolve();
          post("write", chunk);
          return new Promise((resolve) => writes.push(resolve));
        },
        postpone(due) {
          if (isOver) throw new Error(late("postpone"));
          post("postpone", due);
          throw new Error("The job was postponed.");
        },
      });
      report();
      post("output", output);
    } catch (error) {
      report();
      post("error", describe(error));
    }
    isOver = true;
  };
  load(url).then((module) => {
    // TypeScript compiles a default export to this form of CommonJS.
    const handler = module.default?.__esModule ? module.default.default : module.default;
    if (typeof handler !== "function") throw new Error("Its default export is not a function.");
    parentPort.on("message", (sent) => {
      if (sent === "written") writes.shift()?.();
      else if (sent.abort) {
        // The thread now exits by itself once its child processes and other work have ended.
        parentPort.unref();
        stopping.abort(Object.assign(new Error(), sent.abort));
        for (const resolve of writes.splice(0)) resolve();
      } else inTrace(sent.trace, () => run(handler, unpack(sent.task)));
    });
    post("output");
  }).catch((error) => post("error", describe(error)));
}`;

/** A thread with `eval: true` would skip `--import`, and so the application's loader. The URL is short, because stacks show it. */
const entry = `data:text/javascript,const get = process.getBuiltinModule; get("node:vm").runInThisContext(get("node:worker_threads").workerData.program)((url) => import(url))`;

const importAdvice =
  "A module from --import may have stopped the thread, because each thread runs these modules again. In a module that must run only once, check isMainThread of node:worker_threads.";

/** Node.js does not tell which module has started the work that fails, such as listening on a port. */
function withImportAdvice(thrown: unknown): unknown {
  if (![...process.execArgv, process.env.NODE_OPTIONS].join(" ").includes("--import")) return thrown;
  const error = thrown instanceof Error ? thrown : new Error(errorText(thrown));
  const message = `${error.message}\n${importAdvice}`;
  Reflect.set(
    error,
    "stack",
    error.stack?.replace(error.message, () => message),
  );
  Reflect.set(error, "message", message);
  return error;
}

type Report =
  | { readonly type: "output" | "progress" | "write"; readonly value: unknown }
  | { readonly type: "postpone"; readonly value: number | Date }
  | {
      readonly type: "error";
      readonly value: ErrorInfo & { readonly fields: object; readonly isFinal?: boolean };
    };

/** One thread, which loads the module and then runs one attempt at a time. */
class HandlerThread {
  /** Resolves when the module has loaded. */
  readonly loaded: Promise<unknown>;
  readonly #worker: Worker;
  readonly #onEnd: (unreported: unknown) => void;
  #call: PromiseWithResolvers<unknown> | undefined = Promise.withResolvers();
  #task: TaskContext | undefined;
  #ended: Promise<unknown> | undefined;
  /** Shared memory, because a message might arrive only after the handler has started a child process. */
  readonly #hasReadSignal: Int32Array = new Int32Array(new SharedArrayBuffer(4));
  #stopping: { readonly reason: unknown; readonly done: Promise<void> } | undefined;

  constructor(url: string, name: string, onEnd: (unreported: unknown) => void) {
    this.loaded = this.#call!.promise;
    this.#onEnd = onEnd;
    // Bundlers take a URL within `new Worker` for a file to bundle.
    const address = new URL(entry);
    this.#worker = withoutContext(
      () => new Worker(address, { workerData: { program, url, hasReadSignal: this.#hasReadSignal }, name }),
    );
    this.#worker.on("message", ({ type, packed }) =>
      this.#receive({ type, value: unpackFromThread(packed) }),
    );
    this.#worker.on("messageerror", (error) => void this.end(error));
    this.#worker.on("error", (error) => {
      const isFromHandler = error instanceof Error && String(error.stack).includes(url);
      void this.end(isFromHandler ? error : withImportAdvice(error));
    });
    this.#worker.on("exit", (code) => {
      const error = new Error(`The thread of ${name} has exited with code ${code}.`);
      void this.end(this.#task ? error : withImportAdvice(error));
    });
  }

  get hasEnded(): boolean {
    return this.#ended !== undefined || this.#stopping !== undefined;
  }

  run(task: TaskContext): Promise<unknown> {
    const { signal: _, progress: _progress, write: _write, postpone: _postpone, ...data } = task;
    Atomics.store(this.#hasReadSignal, 0, 0);
    const packed = packForThread({ ...data, children: data.children.map(childForThread) });
    this.#worker.postMessage({ task: packed, trace: activeTracer()?.activeContext });
    this.#task = task;
    this.#call = Promise.withResolvers();
    return this.#call.promise;
  }

  #receive(report: Report): void {
    const call = this.#call;
    if (call === undefined) return;
    if (this.#stopping) {
      if (report.type === "output" || report.type === "error") call.reject(this.#stopping.reason);
      return;
    }
    try {
      if (report.type === "progress") return this.#task!.progress(report.value);
      if (report.type === "write")
        return void this.#task!.write(report.value).then(
          () => this.#worker.postMessage("written"),
          (error: unknown) => this.stop(error),
        );
    } catch (error) {
      return void this.stop(error);
    }
    if (report.type === "postpone") return this.#postpone(report.value);
    [this.#call, this.#task] = [undefined, undefined];
    if (report.type !== "error") return call.resolve(report.value);
    const error = Object.assign(rebuildError(report.value), report.value.fields);
    call.reject(report.value.isFinal ? Object.setPrototypeOf(error, NonRetryableError.prototype) : error);
  }

  /** `postpone` always throws. The thread has thrown an error of its own, and ends the attempt. */
  #postpone(due: number | Date): void {
    try {
      this.#task!.postpone(due);
    } catch (error) {
      if (error instanceof OptionError) void this.end(error);
    }
  }

  /** Aborts the handler's signal, and terminates the thread after the grace period. A handler that has not read its signal gets none. */
  async stop(reason: unknown): Promise<void> {
    if (this.hasEnded) return this.#stopping?.done;
    if (this.#task === undefined || Atomics.load(this.#hasReadSignal, 0) === 0) return void this.end(reason);
    this.#worker.postMessage({ abort: describeError(reason) });
    const exited = new Promise((resolve) => this.#worker.once("exit", resolve));
    // A thread runs in real time, also on the clock of a test.
    const done = endsWithin(systemClock(), exited, { timeoutMs: graceMs }).then(() => void this.end(reason));
    this.#stopping = { reason, done };
    return done;
  }

  /** Terminates the thread. The current call rejects with the reason once the thread has stopped. */
  async end(reason: unknown): Promise<void> {
    if (this.#ended === undefined) {
      const call = this.#call;
      this.#call = undefined;
      this.#ended = this.#worker.terminate().finally(() => call?.reject(this.#stopping?.reason ?? reason));
      this.#onEnd(call ? undefined : reason);
    }
    await this.#ended;
  }
}

/**
 * Runs the default export of a module in worker threads. Each running attempt has a thread, so the worker's `concurrency` limits
 * their number. A thread is used again unless it has crashed or was terminated.
 */
export class HandlerThreads {
  readonly #host: Host;
  readonly #name: string;
  readonly #url: string;
  readonly #all: Set<HandlerThread> = new Set();
  readonly #idle: Set<HandlerThread> = new Set();

  constructor(host: Host, name: string, url: URL) {
    this.#host = host;
    this.#name = name;
    this.#url = url.href;
  }

  /** Starts the first thread, so that `work` reports a module that cannot be loaded. Throws `OptionError`. */
  async start(timeoutMs = 10_000): Promise<void> {
    const thread = this.#add();
    const late = (): Error =>
      new Error(`It has not loaded within ${timeoutMs} ms. See the option startTimeoutMs.`);
    await within(this.#host.clock, thread.loaded, { timeoutMs }, late).catch((cause) =>
      this.#failLoading(thread, cause),
    );
    if (!thread.hasEnded) this.#idle.add(thread);
  }

  #add(): HandlerThread {
    const thread = new HandlerThread(this.#url, this.#name, (unreported) => {
      this.#all.delete(thread);
      if (this.#idle.delete(thread))
        this.#host.warn(
          `A thread of ${this.#name} has crashed between two jobs: ${errorText(unreported, "stack")}`,
        );
    });
    this.#all.add(thread);
    return thread;
  }

  #failLoading(thread: HandlerThread, cause: unknown): never {
    void thread.end(cause);
    const reason = errorText(cause);
    const advice = reason.includes(importAdvice)
      ? ""
      : "\nThe URL must name a file that Node.js can import, with the handler as its default export.";
    throw new OptionError(
      `A thread cannot load the handler of ${this.#name} from ${this.#url}: ${reason}${advice}`,
      { cause },
    );
  }

  readonly run = async (task: TaskContext): Promise<unknown> => {
    const { signal } = task;
    signal.throwIfAborted();
    const [idle] = this.#idle;
    const thread = idle ?? this.#add();
    this.#idle.delete(thread);
    const end = (): void => void thread.stop(signal.reason);
    signal.addEventListener("abort", end);
    try {
      await thread.loaded.catch((cause) =>
        signal.aborted ? Promise.reject(cause) : this.#failLoading(thread, cause),
      );
      signal.throwIfAborted();
      return await thread.run(task);
    } finally {
      signal.removeEventListener("abort", end);
      if (!thread.hasEnded) this.#idle.add(thread);
    }
  };

  /** Waits only briefly for the threads, because native code may delay their end without a limit. */
  async close(): Promise<void> {
    this.#idle.clear();
    const reason = new Error(`The worker of ${this.#name} has stopped.`);
    const stopped = Promise.all([...this.#all].map((thread) => thread.stop(reason)));
    await endsWithin(systemClock(), stopped, { timeoutMs: closingMs });
  }
}
