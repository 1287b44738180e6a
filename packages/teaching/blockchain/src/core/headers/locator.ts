import { ancestorOf, type ChainHeader } from "./chain-header.ts";
import { hashBytes, hashFromBytes } from "./hash.ts";
import { serializeHeader } from "./header.ts";
import type { HeaderChain } from "./header-chain.ts";

/** Returns hashes of ancestors at exponentially growing distances, to find the last header in common with another node. */
export function locatorOf(from: ChainHeader): Uint8Array[] {
  const hashes: Uint8Array[] = [];
  for (let back = 0; ; back = back === 0 ? 1 : back * 2) {
    const entry = ancestorOf(from, Math.max(0, from.height - back))!;
    hashes.push(hashBytes(entry.hash));
    if (entry.height === 0) return hashes;
  }
}

/** Maximum number of hashes in a locator. Valid locators are shorter, because the distances double. */
const locatorMax = 64;

/** Finds the first of these hashes that is on the best branch, and returns up to `max` headers after it. */
export function headersAfter(
  locator: readonly Uint8Array[],
  headers: Pick<HeaderChain, "get" | "counts" | "at">,
  max: number,
): Uint8Array[] {
  const common = locator
    .slice(0, locatorMax)
    .map((hash) => headers.get(hashFromBytes(hash)))
    .find((entry) => entry && headers.counts(entry));
  const after: Uint8Array[] = [];
  if (!common) return after;
  for (let height = common.height + 1; after.length < max; height++) {
    const next = headers.at(height);
    if (!next) break;
    after.push(serializeHeader(next.header));
  }
  return after;
}
