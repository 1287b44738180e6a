import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { needs } from "@coterie/test-support";
import test from "ava";
import { type Header, parseHeader } from "../../src/index.ts";

/**
 * Bitcoin's headers, which are not part of the repository. The file has records of 84 bytes, with the height before each
 * header, sorted by height. Its path is `BITCOIN_HEADERS`, or by default in a folder next to the repository.
 */
const file =
  process.env.BITCOIN_HEADERS ??
  join(import.meta.dirname, "../../../../../../shared/data/bitcoin-headers/mainnet.bin");

const exists = existsSync(file);
if (!exists)
  console.log("The file with Bitcoin's headers (BITCOIN_HEADERS) is missing, so its tests are skipped");

export const withMainnet = needs("Bitcoin's headers", exists, test);

export function mainnetHeaders(): { readonly height: number; readonly header: Header }[] {
  const data = readFileSync(file);
  const records = [];
  for (let at = 0; at < data.length; at += 84)
    records.push({ height: data.readUInt32LE(at), header: parseHeader(data.subarray(at + 4, at + 84)) });
  return records;
}
