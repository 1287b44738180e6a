import { BusyError } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { isStandardSchema } from "@coterie/service-kit/internal";
import type { Keys } from "../bytes.ts";
import type { Entry } from "../entry.ts";
import { StoreOptionError } from "../errors.ts";
import type { Store, Watch } from "../store.ts";
import type { StoreView, StoreViewOptions, ViewChange, ViewEntry, ViewWatch } from "./interface.ts";
import { JsonValues } from "./json-values.ts";
import { UpdateTurns } from "./update-turns.ts";

const conflictsMax = 100;

function text(name: string, value: unknown): string {
  if (typeof value === "string") return value;
  throw new StoreOptionError(`${name} must be a string, not ${typeof value}.`);
}

/**
 * Returns a typed view of the keys under `prefix`. The types come from the schema, or from `storeView<Value>(store, prefix)`. A
 * view holds no data, and needs no closing. Throws `StoreOptionError`.
 */
export function storeView<In = unknown, Out = In>(
  store: Store,
  prefix: string,
  options: StoreViewOptions<In, Out> = {},
): StoreView<In, Out> {
  if (typeof store?.txn !== "function")
    throw new StoreOptionError(
      "storeView needs the store that cluster.store() resolves with: is an await missing?",
    );
  text("The prefix", prefix);
  const schema = options?.schema;
  if (
    typeof options !== "object" ||
    isStandardSchema(options) ||
    !(schema === undefined || isStandardSchema(schema))
  )
    throw new StoreOptionError("Pass a Standard Schema as an option: storeView(store, prefix, { schema }).");
  refuseUnknown("storeView", options, ["schema"], StoreOptionError);
  const values = new JsonValues<Out>(schema);
  const turns = new UpdateTurns();
  const keyOf = (key: string): string => prefix + text("A key", key);
  const keysOf = (within = "", after?: string): Keys => ({
    prefix: prefix + text("prefix", within),
    ...(after !== undefined && { from: `${keyOf(after)}\0` }),
  });
  const entryOf = async (entry: Entry): Promise<ViewEntry<Out>> => ({
    key: entry.key.slice(prefix.length),
    value: await values.read(entry),
    revision: entry.revision,
  });
  return {
    prefix,
    async get(key, read) {
      const entry = await store.get(keyOf(key), read);
      return entry ? values.read(entry) : undefined;
    },
    async put(name, value, write) {
      const key = keyOf(name);
      const json = values.textOf(key, value);
      const checked = values.check(key, json);
      // Without a pause, calls that are not awaited keep their order.
      if (checked instanceof Promise) await checked;
      return store.put(key, json, write);
    },
    delete: async (key, wait) => (await store.delete(keyOf(key), wait)) > 0,
    async update(name, change, wait = {}) {
      const key = keyOf(name);
      if (typeof change !== "function")
        throw new StoreOptionError("update takes a function that returns the new value: (value) => ….");
      return turns.run(key, wait.signal, () => update(store, values, key, change, wait));
    },
    async list({ prefix: within, after, ...read } = {}) {
      const page = await store.range(keysOf(within, after), read);
      const entries = await Promise.all(page.entries.map(entryOf));
      return { entries, revision: page.revision, next: page.rest === null ? undefined : entries.at(-1)!.key };
    },
    async *entries({ prefix: within, after, ...read } = {}) {
      for await (const entry of store.entries(keysOf(within, after), read)) yield entryOf(entry);
    },
    watch: ({ prefix: within, ...watch } = {}) => watchOf(store.watch(keysOf(within), watch), prefix, values),
  };
}

async function update<Out>(
  store: Store,
  values: JsonValues<Out>,
  key: string,
  change: (value: Out | undefined) => unknown,
  wait: Wait,
): Promise<Out> {
  let entry = await store.get(key, wait);
  for (let conflicts = 0; conflicts < conflictsMax; conflicts++) {
    const current = entry ? await values.read(entry) : undefined;
    const keep = entry && values.keeperOf(entry, current as Out);
    const changed = change(current);
    if (changed instanceof Promise) changed.catch(() => {});
    if (changed === undefined || changed instanceof Promise)
      throw new StoreOptionError(
        `The function that updates ${key} must return the new value, and must not be async.`,
      );
    const json = values.textOf(key, changed);
    const output = await values.check(key, json);
    const value = keep ? await keep(json) : json;
    if (value === entry?.value) return output;
    const lease = entry?.lease ? { id: entry.lease } : undefined;
    const result = await store.txn(
      {
        if: [[key, "revision", "=", entry?.revision ?? 0]],
        do: [{ put: key, value, lease }],
        else: [{ get: key }],
      },
      wait,
    );
    if (result.succeeded) return output;
    [entry] = result.results;
  }
  throw new BusyError(
    `Other processes have written ${key} before each of ${conflictsMax} attempts to update it, so this update has changed nothing. Try again, or spread the writes over several keys.`,
  );
}

/** Not a generator, because `return` must also end a watch that waits for a change. */
function watchOf<Out>(changes: Watch, prefix: string, values: JsonValues<Out>): ViewWatch<Out> {
  const next = async (): Promise<IteratorResult<ViewChange<Out>, undefined>> => {
    const result = await changes.next();
    if (result.done) return result;
    const { key, entry, revision, more } = result.value;
    const change = { key: key.slice(prefix.length), revision, more };
    if (entry === null) return { done: false, value: { ...change, type: "delete", value: undefined } };
    try {
      return { done: false, value: { ...change, type: "put", value: await values.read(entry) } };
    } catch (error) {
      await changes[Symbol.asyncDispose]();
      throw error;
    }
  };
  const watch: ViewWatch<Out> = {
    next,
    async return() {
      await changes[Symbol.asyncDispose]();
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]: () => watch,
    [Symbol.asyncDispose]: async () => changes[Symbol.asyncDispose](),
  };
  return watch;
}
