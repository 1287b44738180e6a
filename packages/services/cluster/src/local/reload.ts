// A development server evaluates a module again after each edit, and perhaps Coterie's modules too. The module then opens another
// handle in the same process, and nothing closes the earlier one. So the handlers of the latest handle replace those with the same
// name. They return when that handle closes, because it may also belong to another module.
import type { Coordination } from "@coterie/coordination";
import type { Host, Wait } from "@coterie/host";
import { type Definitions, drainObjects, type Objects } from "@coterie/objects";
import type { Queue, Queues } from "@coterie/queue";
import type { Schedule, TasksHandle } from "@coterie/tasks";
import type { ClusterHandle, ClusterObjectsOptions } from "../cluster.ts";
import { type Handler, Handlers } from "./handles.ts";
import { replaceableConsumer, replaceableLead, replaceableLoop } from "./replaceable.ts";

export interface ReloadParts {
  /** Handles with the same key replace each other's handlers. */
  readonly key: string;
  readonly log: (line: string) => void;
  /** Opens another handle with the same options, which replaces nothing. */
  readonly openAnother: (signal: AbortSignal) => Promise<ClusterHandle>;
}

/** What the services of one handle share. */
interface Own {
  readonly handlers: Handlers;
  readonly host: Host;
  /** The consumers of these queues are parts of workers, which are replaced as a whole. */
  readonly taskNames: Set<string>;
}

/** Changes the services and `close` of the handle. */
export function replaceOnReload(handle: ClusterHandle, parts: ReloadParts): void {
  const handlers = new Handlers(parts.key, parts.log, (text) => handle.host.warn?.(text));
  const [objects, close] = [handle.objects.bind(handle), handle.close.bind(handle)];
  const adapted = new WeakSet<object>();
  const adapting =
    <Service extends object>(
      open: (wait?: Wait) => Promise<Service>,
      adapt: (service: Service, own: Own) => void,
    ) =>
    async (wait?: Wait): Promise<Service> => {
      const service = await open.call(handle, wait);
      if (!adapted.has(service)) adapt(service, own);
      adapted.add(service);
      return service;
    };
  const own: Own = { handlers, host: handle.host, taskNames: new Set() };
  const closing = new AbortController();
  let inherited: Definitions | undefined;
  let substitute: Promise<ClusterHandle> | undefined;
  const closeSubstitute = async (wait?: Wait): Promise<void> => {
    const opening = substitute;
    substitute = undefined;
    await (await opening?.catch(() => undefined))?.close(wait);
  };
  Object.assign(handle, {
    tasks: adapting(handle.tasks, adaptTasks),
    queues: adapting(handle.queues, adaptQueues),
    coordination: adapting(handle.coordination, adaptCoordination),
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

const nameOf = (task: string | { readonly name: string }): string =>
  typeof task === "string" ? task : task?.name;

const namesOf = (definitions: Definitions): Handler["names"] =>
  new Map(
    Object.entries(definitions).map(([type, definition]) => [`the objects of type ${type}`, definition]),
  );

/** A class, because a process may have 100,000 schedules, and closures would double their memory. */
class ScheduleHandler implements Handler {
  schedule: Schedule;
  readonly #every: TasksHandle["every"];
  readonly #args: Parameters<TasksHandle["every"]>;

  constructor(every: TasksHandle["every"], args: Parameters<TasksHandle["every"]>) {
    this.schedule = every(...args);
    this.#every = every;
    this.#args = args;
  }

  get names(): Handler["names"] {
    const [task, , , options] = this.#args;
    const id = options?.id === undefined ? "" : ` with the id ${options.id}`;
    return new Map([[`the schedule of ${nameOf(task)}${id}`, this.#args]]);
  }

  get started(): Promise<void> | undefined {
    return this.schedule.stored;
  }

  async suspend(): Promise<void> {
    this.schedule[Symbol.dispose]();
  }

  async resume(): Promise<void> {
    // The stored schedule of the later handle outlives that handle.
    if (this.schedule.stored === undefined) this.schedule = this.#every(...this.#args);
  }
}

function adaptTasks(tasks: TasksHandle, { handlers, taskNames }: Own): void {
  const [work, every] = [tasks.work.bind(tasks), tasks.every.bind(tasks)];
  Object.assign(tasks, {
    async work(...args: Parameters<TasksHandle["work"]>) {
      const start = (): ReturnType<TasksHandle["work"]> => work(...args);
      const name = nameOf(args[0]);
      taskNames.add(name).add(`${name}.failures`);
      return replaceableConsumer(`the worker of ${name}`, await start(), start, handlers);
    },
    every(...args: Parameters<TasksHandle["every"]>): Schedule {
      const handler = new ScheduleHandler(every, args);
      const remove = handlers.add(handler);
      return {
        ...handler.schedule,
        [Symbol.dispose]() {
          remove();
          handler.schedule[Symbol.dispose]();
        },
      };
    },
  });
}

function adaptQueues(queues: Queues, { handlers, host, taskNames }: Own): void {
  const [open, existing] = [queues.open.bind(queues), queues.existing.bind(queues)];
  const adapt = (queue: Queue): Queue => {
    if (taskNames.has(queue.name)) return queue;
    const { notify, [Symbol.asyncIterator]: iterate } = queue;
    queue.notify = (...args) => {
      const start = (): ReturnType<Queue["notify"]> => notify.apply(queue, args);
      return replaceableConsumer(`the consumer of ${queue.name}`, start(), start, handlers);
    };
    queue[Symbol.asyncIterator] = () => replaceableLoop(queue, iterate, handlers, host);
    return queue;
  };
  Object.assign(queues, {
    open: (...args: Parameters<Queues["open"]>) => open(...args).then(adapt),
    existing: (name: string) => adapt(existing(name)),
  });
}

function adaptCoordination(coordination: Coordination, { handlers, host }: Own): void {
  const lead = coordination.lead.bind(coordination);
  coordination.lead = (...args) => replaceableLead(lead, args, handlers, host);
}
