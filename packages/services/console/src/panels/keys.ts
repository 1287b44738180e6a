import { isUtf8 } from "node:buffer";
import type { Entry, Store } from "@coterie/store";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Page, PageQuery, Panel, Row } from "../panel.ts";
import { defaultPrefix } from "./inspection.ts";
import { checkOpen, here, isOpen, pageFrom } from "./services.ts";

/** Longer values can be opened. */
const shownMax = 40;
const detailsBytesMax = 10_000;
/** Longer values do not fit into a form. */
const editableBytesMax = 64 * 1024;
/** Begins the id of a key that is not text. */
const binaryMark = "\ufffd";
const changed = "has changed or was deleted since you saw it";

function idOf({ key, keyBytes }: Entry): string {
  return isUtf8(keyBytes) && !key.startsWith(binaryMark)
    ? key
    : binaryMark + Buffer.from(keyBytes).toString("hex");
}

const keyOf = (id: string): Buffer =>
  id.startsWith(binaryMark) ? Buffer.from(id.slice(1), "hex") : Buffer.from(id);
const nameOf = (id: string): string => (id.startsWith(binaryMark) ? `0x${id.slice(1)}` : id);

/** A text area would change carriage returns and null characters. */
function isEditable(bytes: Uint8Array): boolean {
  return bytes.length <= editableBytesMax && isUtf8(bytes) && !bytes.includes(13) && !bytes.includes(0);
}

function rowOf(entry: Entry): Row {
  const { revision, lease, valueBytes } = entry;
  const id = idOf(entry);
  const start = Buffer.from(valueBytes.subarray(0, detailsBytesMax));
  const text = isUtf8(valueBytes) ? start.toString() : `0x${start.toString("hex")}`;
  const isCut = valueBytes.length > detailsBytesMax;
  return {
    id,
    revision,
    cells: [
      { text: nameOf(id).replaceAll("\0", "␀"), note: lease === 0 ? undefined : "with a lease" },
      revision,
      { bytes: valueBytes.length },
      { text: text.slice(0, 200), as: "code" },
    ],
    details: text.length > shownMax || text.includes("\n") ? `${text}${isCut ? "…" : ""}` : undefined,
    actions: isEditable(valueBytes) ? ["Change", "Delete"] : ["Delete"],
  };
}

/** The keys from `from` up to, but without, `to`. */
interface Stretch {
  readonly from: Buffer;
  readonly to?: Buffer;
}

/** The keys that belong to the cluster, in order and without overlaps. */
async function internalKeys(
  { inspector }: ConsoleCluster,
  signal: AbortSignal,
): Promise<Required<Stretch>[]> {
  const known = await inspector?.internalKeys({ signal }).catch((error: Error) => {
    // A client's token may cover only some keys.
    if (error.name !== "AccessDeniedError") throw error;
  });
  const all = (known ?? [defaultPrefix])
    // "0" follows "/".
    .map((key) => ({
      from: Buffer.from(key),
      to: Buffer.from(key.endsWith("/") ? `${key.slice(0, -1)}0` : `${key}\0`),
    }))
    .sort((a, b) => a.from.compare(b.from));
  return all.filter(({ from }, i) => !all.slice(0, i).some(({ to }) => from.compare(to) < 0));
}

const around = (stretches: readonly Required<Stretch>[]): Stretch[] =>
  [Buffer.alloc(0), ...stretches.map(({ to }) => to)].map((from, i) => ({
    from,
    ...(stretches[i] && { to: stretches[i].from }),
  }));

/** Reads only the keys that it shows, however many lie between the stretches. */
async function keysIn(store: Store, stretches: readonly Stretch[], query: PageQuery): Promise<Page> {
  const { search, after, limit, signal } = query;
  // The first possible key after the last key of the page before.
  const first = after === "" ? Buffer.alloc(0) : Buffer.concat([keyOf(after), Buffer.of(0)]);
  const rows: Row[] = [];
  for (const stretch of stretches) {
    const from = first.compare(stretch.from) > 0 ? first : stretch.from;
    if (stretch.to && from.compare(stretch.to) >= 0) continue;
    const options = { limit: Math.max(1, limit - rows.length), ...here(signal) };
    const { entries, rest } = await store.range({ ...stretch, prefix: search, from }, options);
    if (rows.length === limit && entries.length > 0) return { rows, next: rows.at(-1)!.id };
    rows.push(...entries.map(rowOf));
    if (rest !== null && entries.length > 0) return { rows, next: rows.at(-1)!.id };
  }
  return { rows };
}

const columns = ["key", "revision", "size", "value"];

export function internalKeysPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Internal keys",
    section: "Keys",
    tab: "Internal",
    columns,
    search: "Beginning of the key",
    rows: (query) =>
      pageFrom(cluster, "store", async () => {
        const { signal } = query;
        return {
          ...(await keysIn(await cluster.store({ signal }), await internalKeys(cluster, signal), query)),
          summary:
            "The cluster keeps runs and objects in these keys. A change would corrupt them, so they are read-only here.",
          empty: "The store has no internal keys.",
        };
      }),
  };
}

export function keysPanel(cluster: ConsoleCluster): Panel {
  /** The page offers no action for an internal key, but a form may be older than the knowledge of its prefix. */
  const refuseInternal = async (ids: readonly string[], signal: AbortSignal): Promise<void> => {
    const internal = await internalKeys(cluster, signal);
    const isInternal = (key: Buffer): boolean =>
      internal.some(({ from, to }) => key.compare(from) >= 0 && key.compare(to) < 0);
    if (ids.map(keyOf).some(isInternal))
      throw new Error(
        "Nothing was changed, because an internal key belongs to the cluster. Use the pages Runs and Objects.",
      );
  };
  const open = (signal: AbortSignal): Promise<Store> => checkOpen(cluster, "store").store({ signal });
  const seenEntry = async (id: string, revision: number | undefined, signal: AbortSignal): Promise<Entry> => {
    await refuseInternal([id], signal);
    const entry = await (await open(signal)).get(keyOf(id), { signal });
    if (entry !== null && entry.revision === revision) return entry;
    throw new Error(`Nothing was changed, because the key ${changed}.`);
  };
  return {
    title: "Keys",
    tab: "Your keys",
    columns,
    search: "Beginning of the key",
    rows: (query) =>
      pageFrom(cluster, "store", async () => {
        const others = around(await internalKeys(cluster, query.signal));
        const page = await keysIn(await open(query.signal), others, query);
        return { ...page, empty: "Your programs have stored no keys." };
      }),
    nameOf,
    actions: [
      {
        label: "Change",
        on: "row",
        field: {
          label: "Value",
          type: "lines",
          prepare: async ([id], signal, { revisions }) => ({
            value: (await seenEntry(id!, revisions.get(id!), signal)).value,
          }),
        },
        async run([id], signal, { value, revisions }) {
          const { keyBytes, revision, lease } = await seenEntry(id!, revisions.get(id!), signal);
          const put = { put: keyBytes, value, lease: lease === 0 ? undefined : { id: lease } };
          const store = await open(signal);
          const result = await store.txn(
            { if: [[keyBytes, "revision", "=", revision]], do: [put] },
            { signal },
          );
          if (!result.succeeded) throw new Error(`Nothing was changed, because the key ${changed}.`);
          return `The key was changed, and has the revision ${result.revision}.`;
        },
      },
      {
        label: "Delete",
        asksFirst: true,
        explanation: "This cannot be undone. Nothing is deleted if a key has changed since you saw it.",
        async run(ids, signal, { revisions }) {
          await refuseInternal(ids, signal);
          const unchanged = [...revisions].map(([id, seen]) => [keyOf(id), "revision", "=", seen] as const);
          const deletes = ids.map((id) => ({ delete: keyOf(id) }));
          const result = await (await open(signal)).txn({ if: unchanged, do: deletes }, { signal });
          if (!result.succeeded) throw new Error(`Nothing was deleted, because a key ${changed}.`);
          const deleted = result.results.reduce((sum, count) => sum + count, 0);
          return `${counted(deleted, "key was", "keys were")} deleted.`;
        },
      },
    ],
    async figures(signal) {
      if (!isOpen(cluster, "store")) return [];
      const store = await open(signal);
      const metrics = store.metrics();
      const keys = {
        label: "Keys, with internal ones",
        value: metrics.store_keys_total ?? metrics.store_keys ?? null,
      };
      // With several shards, revisions are not consecutive.
      if ("store_revision_1" in metrics) return [keys];
      return [keys, { label: "Revision of keys", value: store.revision, isTotal: true }];
    },
  };
}
