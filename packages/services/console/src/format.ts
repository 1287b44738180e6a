import { durationText } from "@coterie/service-kit/internal/node";

export {
  counted,
  distanceText,
  durationText,
  numberText,
  shortened,
} from "@coterie/service-kit/internal/node";

/** The number in a text like `12` or `#12`. */
export function numberIn(text: string): number | undefined {
  const digits = /^#?([1-9]\d{0,14})$/.exec(text.trim())?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function bytesText(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${units[power]}`;
}

/** A duration that may be short: `12 ms`, `1.5 s`, `3 min 20 s`. */
export function spanText(ms: number): string {
  if (ms < 999.5) return `${Math.round(ms)} ms`;
  if (ms < 59_950) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  if (seconds < 48 * 3_600) return `${Math.floor(seconds / 3_600)} h ${Math.floor(seconds / 60) % 60} min`;
  return durationText(ms);
}

/** `2026-03-01 14:05:09 UTC`; empty for an invalid time. */
export const clockText = (at: number): string => new Date(at).toJSON()?.replace(/T(.{8}).*/, " $1 UTC") ?? "";
