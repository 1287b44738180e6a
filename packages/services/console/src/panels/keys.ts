import { isUtf8 } from "node:buffer";
import type { Entry, Store } from "@coterie/store";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Panel, Row } from "../panel.ts";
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
      { text: nameOf(id), note: lease === 0 ? undefined : "with a lease" },
      revision,
      { bytes: valueBytes.length },
      { text: text.slice(0, 200), as: "code" },
    ],
    details: text.length > shownMax || text.includes("\n") ? `${text}${isCut ? "…" : ""}` : undefined,
    actions: isEditable(valueBytes) ? ["Change", "Delete"] : ["Delete"],
  };
}

export function keysPanel(cluster: ConsoleCluster): Panel {
  const open = (signal: AbortSignal): Promise<Store> => checkOpen(cluster, "store").store({ signal });
  const seenEntry = async (id: string, revision: number | undefined, signal: AbortSignal): Promise<Entry> => {
    const entry = await (await open(signal)).get(keyOf(id), { signal });
    if (entry !== null && entry.revision === revision) return entry;
    throw new Error(`Nothing was changed, because the key ${changed}.`);
  };
  return {
    title: "Keys",
    columns: ["key", "revision", "size", "value"],
    search: "Beginning of the key",
    rows: ({ search, after, limit, signal }) =>
      pageFrom(cluster, "store", async () => {
        // The first possible key after the last key of the page before.
        const from = after && Buffer.concat([keyOf(after), Buffer.of(0)]);
        const store = await open(signal);
        const { entries, rest } = await store.range({ prefix: search, from }, { limit, ...here(signal) });
        const rows = entries.map(rowOf);
        return { rows, next: rest === null ? undefined : rows.at(-1)?.id, empty: "The store has no keys." };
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
      const keys = { label: "Keys", value: metrics.store_keys_total ?? metrics.store_keys ?? null };
      // With several shards, revisions are not consecutive.
      if ("store_revision_1" in metrics) return [keys];
      return [keys, { label: "Changes of keys", value: store.revision, isTotal: true }];
    },
  };
}
