// A development server evaluates a module again after each edit, and perhaps Coterie's modules too. The module then opens another
// handle in the same process, and nothing closes the earlier one. So the handlers of the latest handle replace those with the same
// name. They return when that handle closes, because it may also belong to another module.

import { attachToHook, decorated, type Reloader, type RunningSchedule } from "@coterie/node-kit/internal";
import { type Definitions, drainObjects, type Objects } from "@coterie/objects";
import type { Wait } from "@coterie/ports";
import type { ClusterHandle, ClusterObjectsOptions } from "../cluster.ts";
import { type Handler, Handlers } from "./handles.ts";
import { replaceableConsumer, replaceableLead, replaceableLoop } from "./replaceable.ts";

export interface ReloadParts {
  /** Handles with the same key replace each other's handlers. */
  readonly key: string;
  /** As in `ReloadScope`. */
  readonly edition: string | undefined;
  readonly log: (line: string) => void;
  /** Opens another handle with the same options, which replaces nothing. */
  readonly openAnother: (signal: AbortSignal) => Promise<ClusterHandle>;
}

/** Attaches reloading to the hook of the handle's services. Returns the handle for the application. */
export function replaceOnReload(handle: ClusterHandle, parts: ReloadParts): ClusterHandle {
  const { host } = handle;
  const handlers = new Handlers(parts.key, parts.log, (text) => host.warn(text));
  const reloader: Reloader = {
    consumer: (...args) => replaceableConsumer(...args, handlers),
    loop: (...args) => replaceableLoop(...args, handlers, host),
    lead: (...args) => replaceableLead(...args, handlers, host),
    schedule: (...args) => replaceableSchedule(new ScheduleHandler(...args, parts.edition), handlers),
  };
  attachToHook(host, { reloader });
  const known = new WeakSet<Objects>();
  const closing = new AbortController();
  let inherited: Definitions | undefined;
  let substitute: Promise<ClusterHandle> | undefined;
  const closeSubstitute = async (wait?: Wait): Promise<void> => {
    const opening = substitute;
    substitute = undefined;
    await (await opening?.catch(() => undefined))?.close(wait);
  };
  const close = async (wait?: Wait): Promise<void> => {
    closing.abort();
    handlers.close();
    await Promise.all([handle.close(wait), closeSubstitute(wait)]);
  };
  const members = {
    async objects(given: Definitions, options?: ClusterObjectsOptions): Promise<Objects> {
      const runs = (options as { readonly runs?: boolean } | undefined)?.runs !== false;
      if (!runs || typeof given !== "object" || given === null) return handle.objects(given, options);
      // Objects stop as a whole, so this handle also runs the other types of the objects that it replaces.
      inherited ??= Object.assign({}, ...handlers.rivalsOf(namesOf(given)).map(([one]) => one.definitions));
      const definitions = Object.keys(inherited!).length === 0 ? given : { ...inherited, ...given };
      const opened = await handle.objects(definitions, options);
      if (known.has(opened)) return opened;
      known.add(opened);
      const remove = handlers.add({
        names: namesOf(definitions),
        definitions,
        suspend: async () => void (await Promise.all([drainObjects(opened), closeSubstitute()])),
        // Drained objects still make calls, but never run methods again.
        async resume() {
          substitute = parts.openAnother(closing.signal);
          await (await substitute).objects(definitions, { ...options, signal: closing.signal });
        },
      });
      opened.stopped.addEventListener("abort", () => {
        remove();
        closeSubstitute().catch(() => {});
      });
      return opened;
    },
    close,
    [Symbol.asyncDispose]: () => close(),
  };
  return decorated(handle, members as Partial<ClusterHandle>);
}

const namesOf = (definitions: Definitions): Handler["names"] =>
  new Map(
    Object.entries(definitions).map(([type, definition]) => [`the objects of type ${type}`, definition]),
  );

/** A class, because a process may have 100,000 schedules, and closures would double their memory. */
class ScheduleHandler implements Handler {
  schedule: RunningSchedule;
  readonly #task: string;
  readonly #id: string | undefined;
  readonly #start: () => RunningSchedule;
  readonly #edition: string | undefined;

  constructor(
    task: string,
    id: string | undefined,
    start: () => RunningSchedule,
    edition: string | undefined,
  ) {
    this.schedule = start();
    this.#task = task;
    this.#id = id;
    this.#start = start;
    this.#edition = edition;
  }

  /** Without an id, only edited code replaces a schedule. Equal schedules add each run once anyway. */
  get names(): Handler["names"] {
    const name = `the schedule of ${this.#task}`;
    if (this.#id === undefined) return new Map([[name, this.#edition ?? this]]);
    return new Map([[`${name} with the id ${this.#id}`, this]]);
  }

  get started(): Promise<void> | undefined {
    return this.schedule.stored;
  }

  async suspend(): Promise<void> {
    this.schedule[Symbol.dispose]();
  }

  async resume(): Promise<void> {
    // The stored schedule of the later handle outlives that handle.
    if (this.schedule.stored === undefined) this.schedule = this.#start();
  }
}

function replaceableSchedule(handler: ScheduleHandler, handlers: Handlers): RunningSchedule {
  const remove = handlers.add(handler);
  return {
    ...handler.schedule,
    [Symbol.dispose]() {
      remove();
      handler.schedule[Symbol.dispose]();
    },
  };
}
