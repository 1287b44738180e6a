import type { Host } from "@coterie/host";
import { openCompactingJournal } from "@coterie/storage";
import { DhtRecord } from "../../src/gen/dht.ts";

/** An item's text can be found in the stored bytes of any kind of table. */
export const itemOf = (number: number, bytes = 0): string => `<item ${number}>`.padEnd(bytes);

export const numbersIn = (text: string): number[] =>
  [...text.matchAll(/<item (\d+)>/g)].map(([, digits]) => Number(digits));

/** The items in a table's folder, whether or not the table can be opened. */
export async function itemsInFolder(host: Host, hasSiblings: boolean): Promise<readonly number[]> {
  const folder = hasSiblings ? "dht/values.siblings" : "dht/values";
  const { found } = await openCompactingJournal<DhtRecord>(host.disk, {
    folder,
    identity: folder,
    codec: DhtRecord,
    recordBytesMax: 2 ** 23 - 2 ** 12,
    onFailure: (error) => host.fail(error),
  });
  const values: Map<string, Uint8Array> = new Map();
  for (const { kind } of found)
    if (kind?.$case === "entry") values.set(kind.value.key, kind.value.value);
    else if (kind?.$case === "dropped") values.delete(kind.value);
  return [...values.values()].flatMap((bytes) => numbersIn(new TextDecoder().decode(bytes)));
}
