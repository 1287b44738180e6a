// Decides when a backup needs a new base, and which bases it keeps.
import type { Base, BaseName, SegmentHeader } from "./layout.ts";

const dayMs = 86_400_000;
/** These limit the work of a restore. */
const segmentsMax = 20_000;
const logBytesMin = 256 * 2 ** 20;

/**
 * The oldest base that is needed to restore every point from `since` on. All objects before it can be deleted. If a clock was
 * wrong, a base with a recent time protects all that follow it.
 */
export function oldestNeeded(bases: readonly BaseName[], since: number): BaseName | undefined {
  const recent = bases.findIndex(({ time }) => time > since);
  return recent < 0 ? bases.at(-1) : bases[Math.max(0, recent - 1)];
}

/** Whether the chain needs a new base. `last` is its last segment. */
export function isBaseDue(
  base: Base | undefined,
  last: { readonly number: number; readonly header: Pick<SegmentHeader, "bytes" | "time"> },
  retentionMs: number,
): boolean {
  if (base === undefined) return true;
  const { bytes, time } = last.header;
  if (bytes >= Math.max(base.bytes, logBytesMin) || last.number - base.point >= segmentsMax) return true;
  return bytes > 0 && time - base.time >= Math.min(dayMs, retentionMs / 2);
}
