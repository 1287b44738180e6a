import { OptionError } from "@coterie/options";
import sorted from "sorted-btree";

// `sorted-btree` is a CommonJS package: Node.js imports its `exports`, but Bun and some bundlers import the class.
type TreeClass = typeof sorted extends { default: infer Class } ? Class : typeof sorted;

/** This is a function, so that `@coterie/client` loads the package only when it is used. */
const treeClass = (): TreeClass => sorted.default ?? sorted;

/** What the indexes read of a stored schedule. */
interface Key {
  readonly id: number;
  readonly body: {
    readonly identity: string;
    readonly declaration: { readonly name: string; readonly id?: string | undefined };
  };
}

const compare = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);
const byName = (a: Key, b: Key): number => compare(a.body.declaration.name, b.body.declaration.name);
const listedId = ({ body }: Key): string => body.declaration.id ?? body.identity;

function keyOf(name: string, id = "", identity = "", message = 0): Key {
  return { id: message, body: { identity, declaration: { name, id } } };
}

/** Finds stored schedules by their name. Contains those that are not retired. */
export class ScheduleIndex<Stored extends Key> {
  readonly #listed = new (treeClass())<Key, undefined>(
    undefined,
    (a, b) => byName(a, b) || compare(listedId(a), listedId(b)) || compare(a.body.identity, b.body.identity),
  );
  readonly #withoutId = new (treeClass())<Key, undefined>(undefined, (a, b) => byName(a, b) || a.id - b.id);

  add(stored: Stored): void {
    this.#listed.set(stored, undefined);
    if (stored.body.declaration.id === undefined) this.#withoutId.set(stored, undefined);
  }

  delete(stored: Stored): void {
    this.#listed.delete(stored);
    this.#withoutId.delete(stored);
  }

  /** The first schedule of this name without an `id` whose message comes after the message `after`. */
  nextWithoutId(name: string, after: number): Stored | undefined {
    const next = this.#withoutId.nextHigherKey(keyOf(name, "", "", after)) as Stored | undefined;
    return next?.body.declaration.name === name ? next : undefined;
  }

  /** Yields schedules by name and id. `after` is empty, or a result of `cursorOf`. */
  *list(only: string | undefined, after: string, mayRead: (name: string) => boolean): Iterable<Stored> {
    for (let key = after === "" ? keyOf(only ?? "") : parseCursor(after); ;) {
      const next = this.#listed.nextHigherKey(key) as Stored | undefined;
      const name = next?.body.declaration.name;
      if (name === undefined || name !== (only ?? name)) return;
      const isShown = mayRead(name);
      key = isShown ? next! : keyOf(`${name}\0`);
      if (isShown) yield next!;
    }
  }
}

export function cursorOf(stored: Key): string {
  return JSON.stringify([stored.body.declaration.name, listedId(stored), stored.body.identity]);
}

function parseCursor(cursor: string): Key {
  try {
    const [name, id, identity] = JSON.parse(cursor) as unknown[];
    return keyOf(String(name), String(id), String(identity));
  } catch (cause) {
    throw new OptionError("The position in the list of schedules is invalid. List them again.", { cause });
  }
}
