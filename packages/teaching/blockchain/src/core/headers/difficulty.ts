import { ancestorOf, type ChainHeader } from "./chain-header.ts";
import { bitsOf, targetOf } from "./target.ts";

export interface Difficulty {
  /** Number of headers in a difficulty period. A chain can start at any height that is a multiple of this number. */
  readonly period: number;
  /** Returns the required bits of the next header. `time` is that header's time, which only test networks need. */
  next(parent: ChainHeader, time: number): number;
}

export interface RetargetOptions {
  /** Number of headers with the same difficulty. Bitcoin uses 2,016. */
  readonly period: number;
  /** Intended duration of a period in seconds. Bitcoin uses two weeks. */
  readonly seconds: number;
  /** The lowest difficulty, as compact bits. Bitcoin uses 0x1d00ffff. */
  readonly easiest: number;
  /** For test networks: if a header is this much later than its parent, it has the lowest difficulty. Default: never. */
  readonly easyAfterSeconds?: number;
}

/**
 * Bitcoin's rule: scales the target in proportion to the duration of the last period, by a factor of at most four. The duration
 * is measured from the period's first header to its last, so it covers one interval fewer than the period has headers.
 */
export function retarget({ period, easyAfterSeconds, ...options }: RetargetOptions): Difficulty {
  return {
    period,
    next(parent, time) {
      const isFirst = (parent.height + 1) % period === 0;
      if (!isFirst && easyAfterSeconds === undefined) return parent.header.bits;
      // The exception for late headers never applies to the first header of a period, which has the regular difficulty.
      const { header } = ancestorOf(parent, parent.height - (parent.height % period))!;
      if (isFirst) return nextBits(header.bits, parent.header.time - header.time, options);
      return time - parent.header.time > easyAfterSeconds! ? options.easiest : header.bits;
    },
  };
}

/** Returns the bits for the period after a period that took this number of seconds. */
export function nextBits(
  bits: number,
  took: number,
  { seconds, easiest }: Pick<RetargetOptions, "seconds" | "easiest">,
): number {
  const span = Math.min(Math.max(took, Math.floor(seconds / 4)), seconds * 4);
  return capped((targetOf(bits) * BigInt(span)) / BigInt(seconds), easiest);
}

/** Limits a target to the target of the lowest difficulty. The compact form rounds this limit, as in Bitcoin. */
function capped(target: bigint, easiest: number): number {
  const limit = targetOf(easiest);
  return bitsOf(target > limit ? limit : target < 1n ? 1n : target);
}

export interface AsertOptions {
  /** Intended time between headers in seconds. */
  readonly seconds: number;
  /** The difficulty halves each time the chain falls this far behind schedule. */
  readonly halfLifeSeconds: number;
  readonly easiest: number;
  /** The header at which the schedule starts, with the time of its parent. */
  readonly anchor: { readonly height: number; readonly bits: number; readonly parentTime: number };
}

/**
 * ASERT, the rule of Bitcoin Cash since 2020 (aserti3-2d): each header's target depends only on how far the chain is ahead of
 * or behind its schedule. It uses no window of past headers, so the difficulty does not oscillate and errors do not accumulate.
 */
export function asert({ anchor, ...options }: AsertOptions): Difficulty {
  return {
    period: 1,
    next: ({ height, header }) =>
      asertBits(anchor.bits, header.time - anchor.parentTime, height - anchor.height, options),
  };
}

/** Returns the next header's bits. `seconds`: time since the anchor's parent. `heights`: number of headers since the anchor. */
export function asertBits(
  anchorBits: number,
  seconds: number,
  heights: number,
  options: Omit<AsertOptions, "anchor">,
): number {
  const behind = BigInt(seconds) - BigInt(options.seconds) * BigInt(heights + 1);
  // In units of 1/65,536 half-life. The rule requires that the division truncates toward zero and the shift rounds down.
  const exponent = (behind * 65_536n) / BigInt(options.halfLifeSeconds);
  const doublings = exponent >> 16n;
  if (doublings > 256n) return options.easiest;
  const part = exponent & 0xffffn;
  // Approximates 2^part with a cubic polynomial in integer arithmetic, so that all machines get the same result.
  const factor =
    65_536n +
    ((195_766_423_245_049n * part + 971_821_376n * part ** 2n + 5_127n * part ** 3n + 2n ** 47n) >> 48n);
  const shift = doublings - 16n;
  const target = targetOf(anchorBits) * factor;
  return capped(shift < 0n ? target >> -shift : target << shift, options.easiest);
}

/** A constant difficulty, for tests. */
export function constant(bits: number): Difficulty {
  return { period: 1, next: () => bits };
}
