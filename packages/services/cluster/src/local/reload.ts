// A development server evaluates a module again after each edit, and perhaps Coterie's modules too. The module then opens another
// handle in the same process, and nothing closes the earlier one. So the handlers of the latest handle replace those with the same
// name. They return when that handle closes, because it may also belong to another module.
import type { Wait } from "@coterie/host";
import { type Definitions, drainObjects, type Objects } from "@coterie/objects";
import type { Consumer } from "@coterie/queue";
import type { Schedule, Tasks } from "@coterie/tasks";
import type { ClusterHandle, ClusterObjectsOptions } from "../cluster.ts";
import { type Handler, Handlers } from "./handles.ts";

export interface ReloadParts {
  /** Handles with the same key replace each other's handlers. */
  readonly key: string;
  readonly log: (line: string) => void;
  /** Opens another handle with the same options, which replaces nothing. */
  readonly openAnother: (signal: AbortSignal) => Promise<ClusterHandle>;
}

/** Changes `tasks`, `objects` and `close` of the handle. */
export function replaceOnReload(handle: ClusterHandle, parts: ReloadParts): void {
  const handlers = new Handlers(parts.key, parts.log, (text) => handle.host.warn?.(text));
  const [tasks, objects, close] = [
    handle.tasks.bind(handle),
    handle.objects.bind(handle),
    handle.close.bind(handle),
  ];
  const adapted = new WeakSet<Tasks | Objects>();
  const closing = new AbortController();
  let inherited: Definitions | undefined;
  let substitute: Promise<ClusterHandle> | undefined;
  const closeSubstitute = async (wait?: Wait): Promise<void> => {
    const opening = substitute;
    substitute = undefined;
    await (await opening?.catch(() => undefined))?.close(wait);
  };
  Object.assign(handle, {
    async tasks(wait?: Wait): Promise<Tasks> {
      const opened = await tasks(wait);
      if (!adapted.has(opened)) adaptTasks(opened, handlers);
      adapted.add(opened);
      return opened;
    },
    async objects(given: Definitions, options?: ClusterObjectsOptions): Promise<Objects> {
      const runs = (options as { readonly runs?: boolean } | undefined)?.runs !== false;
      if (!runs || typeof given !== "object" || given === null) return objects(given, options);
      // Objects stop as a whole, so this handle also runs the other types of the objects that it replaces.
      inherited ??= Object.assign({}, ...handlers.rivalsOf(namesOf(given)).map(([one]) => one.definitions));
      const definitions = Object.keys(inherited!).length === 0 ? given : { ...inherited, ...given };
      const opened = await objects(definitions, options);
      if (adapted.has(opened)) return opened;
      adapted.add(opened);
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
    async close(wait?: Wait): Promise<void> {
      closing.abort();
      handlers.close();
      await Promise.all([close(wait), closeSubstitute(wait)]);
    },
  });
}

const namesOf = (definitions: Definitions): Handler["names"] =>
  new Map(
    Object.entries(definitions).map(([type, definition]) => [`the objects of type ${type}`, definition]),
  );

function adaptTasks(tasks: Tasks, handlers: Handlers): void {
  const [work, every] = [tasks.work.bind(tasks), tasks.every.bind(tasks)];
  Object.assign(tasks, {
    work: (...args: Parameters<Tasks["work"]>) => replaceableWorker(args[0], () => work(...args), handlers),
    every(...args: Parameters<Tasks["every"]>): Schedule {
      const [name, , , options] = args;
      let schedule = every(...args);
      const remove = handlers.add({
        names: new Map([
          [`the schedule of ${name}${options?.id === undefined ? "" : ` with the id ${options.id}`}`, args],
        ]),
        started: schedule.stored,
        suspend: async () => schedule[Symbol.dispose](),
        async resume() {
          // The stored schedule of the later handle outlives that handle.
          if (schedule.stored === undefined) schedule = every(...args);
        },
      });
      return {
        ...schedule,
        [Symbol.dispose]() {
          remove();
          schedule[Symbol.dispose]();
        },
      };
    },
  });
}

/** A worker that is replaced does not count as closed, because its program may exit then. */
async function replaceableWorker(
  name: string,
  start: () => Promise<Consumer>,
  handlers: Handlers,
): Promise<Consumer> {
  const { promise: closed, resolve, reject } = Promise.withResolvers<void>();
  /** Those that were replaced may still run tasks. */
  const all = new Set<Consumer>();
  let current: Consumer | undefined;
  let wanted: Promise<Consumer> | undefined;
  let remove = (): void => {};
  const resume = async (): Promise<void> => {
    const starting = start();
    wanted = starting;
    const worker = await starting;
    all.add(worker);
    if (wanted === starting) current = worker;
    void worker.closed
      .then(() => current === worker && resolve(), reject)
      .then(() => {
        all.delete(worker);
        if (current === worker) remove();
      });
  };
  const suspend = async (): Promise<void> => {
    const starting = wanted;
    [current, wanted] = [undefined, undefined];
    await (await starting)?.close({ timeoutMs: Infinity });
  };
  await resume();
  remove = handlers.add({
    names: new Map([[`the worker of ${name}`, start]]),
    suspend,
    resume,
    end: resolve,
  });
  const close = async (wait?: Wait): Promise<void> => {
    if (current === undefined) await wanted?.catch(() => {});
    const closing = Promise.all([...all].map((worker) => worker.close(wait)));
    remove();
    await closing;
    resolve();
  };
  return {
    closed,
    get running() {
      return [...all].reduce((sum, { running }) => sum + running, 0);
    },
    close,
    [Symbol.asyncDispose]: () => close(),
  };
}
