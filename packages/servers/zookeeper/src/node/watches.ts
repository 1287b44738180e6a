import { event } from "../core/codes.ts";
import { parentOf } from "../core/paths.ts";
import type { Change } from "../core/tree.ts";

/** A client that watches paths. */
export interface Watcher {
  notify(type: number, path: string, change: Change): void;
}

/** `data` and `child` watches fire once. The other kinds remain, and `recursive` watches also fire for descendants. */
export type Kind = "data" | "child" | "persistent" | "recursive";

const kinds: readonly Kind[] = ["data", "child", "persistent", "recursive"];

/** The watches of this server's clients. */
export class Watches {
  readonly #byKind: Readonly<Record<Kind, Map<string, Set<Watcher>>>> = {
    data: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
  };

  add(kind: Kind, path: string, watcher: Watcher): void {
    const paths = this.#byKind[kind];
    const watchers = paths.get(path) ?? new Set();
    paths.set(path, watchers.add(watcher));
  }

  has(kind: Kind, path: string, watcher: Watcher): boolean {
    return this.#byKind[kind].get(path)?.has(watcher) ?? false;
  }

  remove(kind: Kind, path: string, watcher: Watcher): void {
    const paths = this.#byKind[kind];
    const watchers = paths.get(path);
    watchers?.delete(watcher);
    if (watchers?.size === 0) paths.delete(path);
  }

  removeAll(watcher: Watcher): void {
    for (const kind of kinds)
      for (const path of [...this.#byKind[kind].keys()]) this.remove(kind, path, watcher);
  }

  /** Notifies each affected watcher of a change once. */
  tell(change: Change): void {
    const { data, child, persistent, recursive } = this.#byKind;
    const { type, path } = change;
    if (!data.has(path) && !child.has(path) && !persistent.has(path) && recursive.size === 0) return;
    const notified = new Set<Watcher>();
    const isOfChildren = type === event.childrenChanged;
    const once: readonly Kind[] = isOfChildren
      ? ["child"]
      : type === event.deleted
        ? ["data", "child"]
        : ["data"];
    for (const kind of once) {
      for (const watcher of this.#byKind[kind].get(path) ?? []) notified.add(watcher);
      this.#byKind[kind].delete(path);
    }
    for (const watcher of this.#byKind.persistent.get(path) ?? []) notified.add(watcher);
    if (!isOfChildren && this.#byKind.recursive.size > 0)
      for (let above = path; ; above = parentOf(above)) {
        for (const watcher of this.#byKind.recursive.get(above) ?? []) notified.add(watcher);
        if (above === "/") break;
      }
    for (const watcher of notified) watcher.notify(type, path, change);
  }

  /** Paths with their watchers, for the four-letter words. */
  *all(): Iterable<readonly [string, ReadonlySet<Watcher>]> {
    for (const kind of kinds) yield* this.#byKind[kind];
  }
}
