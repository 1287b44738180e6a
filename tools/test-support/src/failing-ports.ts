// Lets each place in the product that calls a port fail once, and demands that the product's work goes on.
import { depth } from "./depth.ts";

/** What a scenario uses to tell the check about its ports and its phases. */
export interface Ports {
  /** Watches all methods of a port, in place, and those of the files and statements that they return. */
  watch<Port extends object>(name: string, port: Port): Port;
  /** The start has ended. A place that was called during the start fails again in a run of its own. */
  started(): void;
  /** No call fails from now on. */
  heal(): void;
  /** From now on, the product must make each kind of call that it makes in this phase of a run without a failure. */
  recovered(): void;
}

/** The tests of the storage package cover its own steps, so a place is named after the code that uses it. */
const isCaller = (file: string): boolean =>
  /\/packages\/(?!testing\/|foundation\/storage\/).*\/src\//.test(file);

/** The nearest lines of three source files on the stack, because the first are often wrappers around the port. */
function callers(): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { stackTraceLimit: 16, prepareStackTrace: (_: Error, frames: unknown) => frames });
  const frames = new Error().stack as unknown as NodeJS.CallSite[];
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const lines = new Map<string, string>();
  for (const frame of frames) {
    const file = frame.getFileName() ?? "";
    if (lines.size < 3 && !lines.has(file) && isCaller(file))
      lines.set(file, `${file.replace(/.*\/packages\/[^/]+\//, "")}:${frame.getLineNumber()}`);
  }
  return [...lines.values()];
}

function methodsOf(value: object): Set<string> {
  const names = new Set<string>();
  for (let at = value; at !== null && at !== Object.prototype; at = Object.getPrototypeOf(at))
    for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(at)))
      if (typeof member.value === "function" && name !== "constructor") names.add(name);
  return names;
}

interface Place {
  readonly name: string;
  readonly isAsync: boolean;
}

class Run implements Ports {
  readonly places: Map<string, Place> = new Map();
  readonly lastCalls: Set<string> = new Set();
  hasFailed = false;
  readonly #failing: Place | undefined;
  readonly #watched = new WeakSet<object>();
  #phase: "start" | "work" | "healed" | "recovered" = "start";
  /** A port's calls of its own methods are no places. */
  #isInPort = false;

  constructor(failing?: Place) {
    this.#failing = failing;
  }

  watch<Port extends object>(name: string, port: Port): Port {
    if (this.#watched.has(port)) return port;
    this.#watched.add(port);
    for (const method of methodsOf(port)) {
      const real = Reflect.get(port, method) as (...values: unknown[]) => unknown;
      const call = `${name}.${method}`;
      const follow = (opened: unknown): unknown => (opened ? this.watch(call, opened) : opened);
      const opens = /^(open|connect|prepare)/.test(method);
      Reflect.set(port, method, (...values: unknown[]) => {
        if (this.#isInPort) return real.apply(port, values);
        const result = this.#call(call, () => real.apply(port, values));
        if (!opens) return result;
        return result instanceof Promise ? result.then(follow) : follow(result);
      });
    }
    return port;
  }

  #call(call: string, act: () => unknown): unknown {
    const [phase, failing] = [this.#phase, this.#failing];
    if (phase === "recovered") this.lastCalls.add(`${call} at ${callers().slice(0, 2).join(" from ")}`);
    const prefix = `${phase}: ${call} at `;
    const mayFail = failing ? !this.hasFailed && failing.name.startsWith(prefix) : /start|work/.test(phase);
    const name = mayFail && prefix + callers().join(" from ");
    if (name === failing?.name) {
      this.hasFailed = true;
      const error = Object.assign(new Error(`${call} has failed on purpose`), { code: "EIO" });
      if (failing.isAsync) return Promise.reject(error);
      throw error;
    }
    this.#isInPort = true;
    try {
      const result = act();
      if (name) this.places.set(name, { name, isAsync: result instanceof Promise });
      return result;
    } finally {
      this.#isInPort = false;
    }
  }

  started(): void {
    this.#phase = "work";
  }

  heal(): void {
    this.#phase = "healed";
  }

  recovered(): void {
    this.#phase = "recovered";
  }
}

export interface FailingOptions {
  /** Selects places by their names, such as `work: disk.open.sync at host/src/folder.ts:12`. */
  readonly only?: RegExp;
  /** Tries at most so many places, evenly spread, and a tenth of them in a short run. `EVERY_PLACE=1` tries all. */
  readonly placesMax?: number;
  /** Calls that need not happen after a recovery, because they depend on what happened before. */
  readonly occasional?: RegExp;
}

/**
 * Runs a deterministic scenario once to find the places that call its ports, and then once for each place, whose first call
 * fails. Returns a text for each run that has thrown, or in which some kind of call has ceased.
 */
export async function failEveryCall(
  scenario: (ports: Ports) => Promise<void>,
  { only = /./, placesMax, occasional }: FailingOptions = {},
): Promise<string[]> {
  const calm = new Run();
  await scenario(calm);
  const places = [...calm.places.values()].filter(({ name }) => only.test(name));
  const expected = [...calm.lastCalls].filter((call) => !occasional?.test(call));
  if (places.length === 0 || expected.length === 0)
    throw new Error("The scenario must call its ports both before heal() and after recovered().");
  const step = process.env.EVERY_PLACE ? 1 : Math.max(1, places.length / depth(placesMax ?? places.length));
  const problems: string[] = [];
  for (let i = 0; i < places.length; i += step) {
    const place = places[Math.floor(i)]!;
    const run = new Run(place);
    try {
      await scenario(run);
      if (!run.hasFailed) throw new Error("The place was not reached, so the scenario is not deterministic.");
      const ceased = expected.filter((call) => !run.lastCalls.has(call));
      if (ceased.length > 0) throw new Error(`These calls have ceased: ${ceased.join(", ")}`);
    } catch (error) {
      problems.push(`${place.name}: ${String(error)}`);
    }
  }
  return problems;
}
