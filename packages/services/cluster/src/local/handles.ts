// What the handles in one process know of each other. A development server may load Coterie several times, so all copies of this
// module use one registry, which holds only plain objects.
import { realpathSync } from "node:fs";
import { resolve } from "node:path";
import { errorText, withoutContext } from "@coterie/node-kit";
import type { Definitions } from "@coterie/objects";
import type { ClusterHandle } from "../cluster.ts";

/** A worker, a schedule, or the objects of one handle. */
export interface Handler {
  /** The handlers of two handles are rivals if they have a name in common, with different values. */
  readonly names: ReadonlyMap<string, unknown>;
  readonly definitions?: Definitions;
  /** Its rivals go on until this settles. */
  readonly started?: Promise<void> | undefined;
  suspend(): Promise<void>;
  resume(): Promise<void>;
  /** Called if the handle closes while the handler is suspended. */
  end?(): void;
}

/** The handlers of one open handle. */
interface Entry {
  readonly running: Set<Handler>;
  readonly suspended: Set<Handler>;
  /** The handlers of other handles that this handle keeps suspended. */
  readonly replaced: Map<Handler, Entry>;
}

interface Registry {
  readonly nodes: Map<string, ClusterHandle>;
  readonly entries: Map<string, Set<Entry>>;
  /** The names whose replacement was reported. */
  readonly reported: Set<string>;
}

function registry(): Registry {
  const shared = globalThis as { [key: symbol]: Registry | undefined };
  const key = Symbol.for("coterie.handles.1");
  shared[key] ??= { nodes: new Map(), entries: new Map(), reported: new Set() };
  return shared[key];
}

/** The same for all paths of a folder. */
export function folderKey(directory: string): string {
  try {
    return realpathSync(directory);
  } catch {
    return resolve(directory);
  }
}

/** Lets other handles use the members that only a node has, until the returned function is called. */
export function noteNode(directory: string, node: ClusterHandle): () => void {
  const key = folderKey(directory);
  registry().nodes.set(key, node);
  return () => registry().nodes.delete(key);
}

export function nodeInThisThread(directory: string): ClusterHandle | undefined {
  return registry().nodes.get(folderKey(directory));
}

const conflictOf = (names: Handler["names"], other: Handler): string | undefined =>
  [...names].find(([name, value]) => other.names.has(name) && other.names.get(name) !== value)?.[0];

/** The handlers of one handle, among those of the other handles with the same key. */
export class Handlers {
  readonly #key: string;
  readonly #log: (line: string) => void;
  readonly #warn: (text: string) => void;
  readonly #all: Set<Entry>;
  readonly #own: Entry = { running: new Set(), suspended: new Set(), replaced: new Map() };

  constructor(key: string, log: (line: string) => void, warn: (text: string) => void) {
    const { entries } = registry();
    this.#key = key;
    this.#log = log;
    this.#warn = warn;
    this.#all = (entries.get(key) ?? new Set()).add(this.#own);
    entries.set(key, this.#all);
  }

  /** The running handlers that compete with a handler of this handle, or of the given one. */
  rivalsOf(names: Handler["names"], except: Entry = this.#own): [Handler, Entry][] {
    return [...this.#all].flatMap((entry) =>
      entry === except
        ? []
        : [...entry.running]
            .filter((one) => conflictOf(names, one))
            .map((one): [Handler, Entry] => [one, entry]),
    );
  }

  /** Suspends the rivals of a handler that has started. Returns a function that forgets the handler. */
  add(handler: Handler): () => void {
    const { running, suspended, replaced } = this.#own;
    const { reported } = registry();
    for (const [rival, entry] of this.#all.has(this.#own) ? this.rivalsOf(handler.names) : []) {
      entry.running.delete(rival);
      entry.suspended.add(rival);
      replaced.set(rival, entry);
      const suspend = (): Promise<void> => rival.suspend();
      const name = conflictOf(handler.names, rival)!;
      this.#run(
        () => handler.started?.then(suspend, suspend) ?? suspend(),
        `stop ${name} of an earlier handle`,
      );
      if (!reported.has(name))
        withoutContext(() => this.#log(`This process has opened the cluster again, and replaces ${name}.`));
      reported.add(name);
    }
    running.add(handler);
    return () => void (running.delete(handler) || suspended.delete(handler));
  }

  /** Resumes the handlers that this handle has replaced, unless a third handle has replaced them too. */
  close(): void {
    if (!this.#all.delete(this.#own)) return;
    if (this.#all.size === 0) registry().entries.delete(this.#key);
    for (const handler of this.#own.suspended) handler.end?.();
    for (const [handler, entry] of this.#own.replaced) {
      if (!this.#all.has(entry) || !entry.suspended.has(handler)) continue;
      const [rival] = this.rivalsOf(handler.names, entry);
      rival?.[1].replaced.set(handler, entry);
      if (rival) continue;
      entry.suspended.delete(handler);
      entry.running.add(handler);
      const what = `start ${[...handler.names.keys()].join(", ")} of an earlier handle again`;
      this.#run(
        () => handler.resume(),
        what,
        () => this.#all.has(entry),
      );
    }
  }

  #run(act: () => Promise<void>, what: string, matters: () => boolean = () => true): void {
    withoutContext(act).catch((error: unknown) => {
      if (matters()) this.#warn(`This process could not ${what}: ${errorText(error)}`);
    });
  }
}
