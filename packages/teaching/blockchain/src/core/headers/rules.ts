import { RefusedError } from "../../errors.ts";
import type { ChainHeader } from "./chain-header.ts";
import { constant, type Difficulty, retarget } from "./difficulty.ts";
import type { Hash } from "./hash.ts";
import type { Header } from "./header.ts";
import { isMined } from "./target.ts";

export interface HeaderRules {
  /** The first header. Its own proof of work is not checked. */
  readonly genesis: Header;
  readonly difficulty: Difficulty;
  /** Minimum header versions, each with the height from which it applies. */
  readonly versions: readonly (readonly [height: number, version: number])[];
  /**
   * Maximum number of seconds that the first header of a period may be earlier than its parent. Without a limit, a majority
   * of miners can use false times to reduce the difficulty to its minimum (a time warp attack). Bitcoin has no limit yet.
   */
  readonly backSecondsMax: number;
  /** Maximum number of seconds that a header may be ahead of this machine's clock. */
  readonly aheadSecondsMax: number;
}

const easiest = 0x1d00ffff;

/** Bitcoin's main network. */
export const bitcoin: HeaderRules = {
  genesis: {
    version: 1,
    previous: "0000000000000000000000000000000000000000000000000000000000000000",
    merkleRoot: "4a5e1e4baab89f3a32518a88c31bc87f618f76673e2cc77ab2127b7afdeda33b",
    time: 1_231_006_505,
    bits: easiest,
    nonce: 2_083_236_893,
  },
  difficulty: retarget({ period: 2_016, seconds: 14 * 24 * 3_600, easiest }),
  versions: [
    [227_931, 2],
    [363_725, 3],
    [388_381, 4],
  ],
  backSecondsMax: Number.POSITIVE_INFINITY,
  aheadSecondsMax: 7_200,
};

/** Bitcoin's public test network since 2024 (BIP 94). */
export const testnet4: HeaderRules = {
  genesis: {
    ...bitcoin.genesis,
    merkleRoot: "7aa0a7ae1e223414cb807e40cd57e667b718e42aaf9306db9102fe28912b7b4e",
    time: 1_714_777_860,
    nonce: 393_743_547,
  },
  difficulty: retarget({ period: 2_016, seconds: 14 * 24 * 3_600, easiest, easyAfterSeconds: 1_200 }),
  versions: [[1, 4]],
  backSecondsMax: 600,
  aheadSecondsMax: 7_200,
};

/** Bitcoin's network for tests on one machine: half of all hashes are valid, and the difficulty is constant. */
export const regtest: HeaderRules = {
  ...bitcoin,
  genesis: { ...bitcoin.genesis, time: 1_296_688_602, bits: 0x207fffff, nonce: 2 },
  difficulty: constant(0x207fffff),
  versions: [],
};

/** Number of headers from which the median time is calculated. */
const medianOf = 11;

/** Returns the median time of the last headers. Undefined if too few headers are known. */
export function medianTime(entry: ChainHeader): number | undefined {
  const times: number[] = [];
  for (let at: ChainHeader | undefined = entry; at && times.length < medianOf; at = at.parent)
    times.push(at.header.time);
  const isWhole = times.length === medianOf || entry.height === times.length - 1;
  return isWhole ? times.sort((a, b) => a - b)[times.length >> 1] : undefined;
}

/** Throws `RefusedError` unless a header is a valid successor of its parent. Inexpensive checks come first. */
export function validateHeader(
  { header, hash, parent }: { readonly header: Header; readonly hash: Hash; readonly parent: ChainHeader },
  rules: HeaderRules,
  wallMs: number,
): void {
  const height = parent.height + 1;
  const bits = rules.difficulty.next(parent, header.time);
  if (header.bits !== bits)
    refuse("difficulty", `has bits ${header.bits.toString(16)} instead of ${bits.toString(16)}`);
  if (!isMined(hash, bits)) refuse("work", "has a hash above its target");
  const median = medianTime(parent);
  if (median !== undefined && header.time <= median)
    refuse("time", `has the time ${header.time}, which is not after the median, ${median}`);
  if (height % rules.difficulty.period === 0 && header.time < parent.header.time - rules.backSecondsMax)
    refuse("time", `starts a period more than ${rules.backSecondsMax} s before the end of the last one`);
  const version = rules.versions.findLast(([from]) => height >= from)?.[1];
  if (version !== undefined && header.version < version)
    refuse("version", `has version ${header.version}, but the minimum at its height is ${version}`);
  if (header.time > wallMs / 1_000 + rules.aheadSecondsMax)
    refuse("too-early", `is more than ${rules.aheadSecondsMax} s ahead of this machine's clock`);

  function refuse(reason: RefusedError["reason"], what: string): never {
    throw new RefusedError(reason, `Header ${hash} at height ${height} ${what}.`);
  }
}
