// Reads durations, sizes, times and switches as people type them. Each function returns undefined instead of guessing.

const units: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/i, 1],
  [/^(?:s|secs?|seconds?)$/i, 1_000],
  [/^(?:m|mins?|minutes?)$/i, 60_000],
  [/^(?:h|hrs?|hours?)$/i, 3_600_000],
  [/^(?:d|days?)$/i, 86_400_000],
  [/^(?:w|weeks?)$/i, 7 * 86_400_000],
  [/^(?:y|years?)$/i, 365 * 86_400_000],
];

/** The milliseconds of a duration such as `30d`, `1h30m` or `2 weeks`. Each number needs a unit. */
export function parseDuration(text: string): number | undefined {
  let ms = 0;
  const rest = text.trim().replaceAll(/(\d+(?:\.\d+)?) *([a-z]+) */giy, (_, number: string, unit: string) => {
    // Many programs read a capital M as months.
    const unitMs = unit === "M" ? undefined : units.find(([names]) => names.test(unit))?.[1];
    ms += Number(number) * (unitMs ?? Number.NaN);
    return "";
  });
  return text.trim() !== "" && rest === "" && Number.isFinite(ms) ? Math.round(ms) : undefined;
}

/** The bytes of a size such as `500000`, `500m`, `20GB` or `1.5 GiB`. */
export function parseSize(text: string): number | undefined {
  const [, digits, unit = "", binary] = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(i)?)?b?$/i.exec(text.trim()) ?? [];
  const power = ["", "k", "m", "g", "t"].indexOf(unit.toLowerCase());
  const bytes = Math.floor(Number(digits) * (binary ? 1_024 : 1_000) ** power);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

const localTime = /^(\d{4}-\d\d-\d\d)(?:T| +)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? *([AP]M)? *(.*)$/;
/** Names such as CST have several meanings, so they may only follow an offset. */
const zone = /^(?:Z|UTC|GMT|(?:UTC|GMT)? ?([+-])([01]\d|2[0-3]|\d(?!\d))(?::?([0-5]\d))?(?: [A-Z]{3,5})?)$/;

/**
 * The milliseconds since 1970 of a time with a zone, such as `2026-01-31T14:05:00Z`, `2026-01-31 14:05 UTC` or
 * `2026-01-31 15:05:00+01`. Unlike `Date.parse`, it does not move February 30 into March.
 */
export function parseTime(text: string): number | undefined {
  const [, day, hour = "", minute, second = "00", fraction = "", half, rest = ""] =
    localTime.exec(text.trim().toUpperCase()) ?? [];
  const [hasZone, sign, zoneHours = 0, zoneMinutes = 0] = zone.exec(rest) ?? [];
  if (!hasZone || (half && Number(hour) > 12) || !new Date(day!).toJSON()?.startsWith(day!)) return undefined;
  const hours = half ? String((Number(hour) % 12) + (half === "PM" ? 12 : 0)) : hour;
  const ms = fraction.padEnd(3, "0").slice(0, 3);
  const time = Date.parse(`${day}T${hours.padStart(2, "0")}:${minute}:${second}.${ms}Z`);
  const offsetMs = (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === "-" ? -60_000 : 60_000);
  return Number.isNaN(time) ? undefined : time - offsetMs;
}

/** Reads `true`, `yes`, `on` and `1`, and their opposites, in any case. */
export function parseSwitch(text: string): boolean | undefined {
  if (/^(?:true|yes|on|1)$/i.test(text.trim())) return true;
  return /^(?:false|no|off|0)$/i.test(text.trim()) ? false : undefined;
}
