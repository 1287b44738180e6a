import type { Disk } from "@coterie/ports";
import { isDamage } from "../../errors.ts";
import { inside } from "../../path.ts";
import { frameBytes, identityHash, kindMark, readRecord, recordHeaderBytes } from "../format.ts";
import { trimmedSegments } from "./trimmed.ts";

/**
 * Returns all intact records in the files of a damaged journal, oldest first. Any records between them may be missing. The
 * checksum of a record depends on its position, so the content of one record is never mistaken for another record.
 */
export async function salvageRecords(disk: Disk, folder: string, identity: string): Promise<Uint8Array[]> {
  const records: Uint8Array[] = [];
  const seed = identityHash(identity);
  const trimmed = await trimmedSegments(disk, folder, identity).catch((): string[] => []);
  for (const name of await disk.list(folder)) {
    if (!/^\d+\.journal$/.test(name) || trimmed.includes(inside(folder, name))) continue;
    // The header may be damaged, but the name holds the position too.
    const base = Number.parseInt(name, 10);
    await using file = await disk.open(inside(folder, name));
    const bytes = await file.read(0, await file.size()).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
      return new Uint8Array();
    });
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let at = 0; at + recordHeaderBytes <= bytes.length;) {
      const isBlank = view.getUint32(at + 4, true) === 0;
      const header = isBlank ? undefined : readRecord(bytes, view, at, base + at, bytes.length - at, seed);
      const content = at + recordHeaderBytes;
      if (typeof header === "object" && header.kind !== kindMark)
        records.push(new Uint8Array(bytes.subarray(content, content + header.length)));
      at += typeof header === "object" ? frameBytes(header.length) : 4;
    }
  }
  return records;
}
