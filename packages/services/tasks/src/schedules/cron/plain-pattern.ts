// Croner needs 250 µs and 80 KB for the next time of a new pattern. Most patterns have only numbers, names, lists, ranges and
// steps, and this file handles them in a few µs. Croner handles all others, and reports the errors.

/** Each field says at the index of a value whether the value matches. */
export interface PlainPattern {
  readonly seconds: readonly boolean[];
  readonly minutes: readonly boolean[];
  readonly hours: readonly boolean[];
  readonly days: readonly boolean[];
  readonly months: readonly boolean[];
  readonly weekdays: readonly boolean[];
  /** If a pattern restricts both the day and the weekday, either may match. */
  readonly isEither: boolean;
}

interface Field {
  readonly min: number;
  readonly max: number;
  /** The names of the values from `min` on. */
  readonly names?: readonly string[];
}

export const dayMs = 86_400_000;

const fields: readonly Field[] = [
  { min: 0, max: 59 },
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: "jan feb mar apr may jun jul aug sep oct nov dec".split(" ") },
  { min: 0, max: 6, names: "sun mon tue wed thu fri sat".split(" ") },
];
const monthLengths = [0, 31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const item = /^(?:(\w+)|(?:\*|(\w+)-(\w+))(?:\/(\d+))?)$/;

/** Undefined unless the pattern is plain and valid. */
export function parsePlain(pattern: string): PlainPattern | undefined {
  const texts = pattern.split(" ");
  if (texts.length === 5) texts.unshift("0");
  // At the end of a range, Sunday is the last day of the week.
  if (texts.length !== 6 || /-sun/i.test(pattern)) return undefined;
  const [seconds, minutes, hours, days, months, weekdays] = texts.map((text, i) =>
    valuesOf(text, fields[i]!),
  );
  if (!(seconds && minutes && hours && days && months && weekdays)) return undefined;
  const firstDay = days.indexOf(true);
  if (!monthLengths.some((length, month) => months[month] && firstDay <= length)) return undefined;
  return { seconds, minutes, hours, days, months, weekdays, isEither: texts[3] !== "*" && texts[5] !== "*" };
}

function valuesOf(text: string, field: Field): boolean[] | undefined {
  const { min, max } = field;
  const values: boolean[] = new Array(max + 1).fill(false);
  if (text === "*") return values.fill(true, min);
  for (const part of text.split(",")) {
    const [isItem, single, from = single, to = single, step = 1] = item.exec(part) ?? [];
    const [first, last] = [numberOf(from, field) ?? min, numberOf(to, field) ?? max];
    const isValid = min <= first && first <= last && last <= max && +step >= 1 && +step <= max - min + 1;
    if (!isItem || !isValid || part === "*") return undefined;
    for (let value = first; value <= last; value += +step) values[value] = true;
  }
  return values;
}

/** NaN for an unknown name. */
function numberOf(text: string | undefined, { min, names }: Field): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text)) return Number(text);
  const index = names?.indexOf(text.toLowerCase()) ?? -1;
  return index < 0 ? Number.NaN : min + index;
}

/** The first matching time after `time`. Both are local times, counted like UTC. */
export function nextPlain(pattern: PlainPattern, time: number): number {
  const { days, months, weekdays, isEither } = pattern;
  const from = Math.floor(time / 1_000) * 1_000 + 1_000;
  for (const date = new Date(Math.floor(from / dayMs) * dayMs); ;) {
    const [midnight, month] = [date.getTime(), date.getUTCMonth()];
    if (!months[month + 1]) {
      date.setUTCMonth(month + 1, 1);
      continue;
    }
    const [isDay, isWeekday] = [days[date.getUTCDate()], weekdays[date.getUTCDay()]];
    const isMatch = isEither ? isDay || isWeekday : isDay && isWeekday;
    const second = isMatch ? secondOfDay(pattern, Math.max(0, from - midnight) / 1_000) : undefined;
    if (second !== undefined) return midnight + second * 1_000;
    date.setTime(midnight + dayMs);
  }
}

/** The first matching second of a day, from the second `from` on. */
function secondOfDay({ seconds, minutes, hours }: PlainPattern, from: number): number | undefined {
  for (let at = from; at < 86_400; at++) {
    if (!hours[Math.floor(at / 3_600)]) at += 3_599 - (at % 3_600);
    else if (!minutes[Math.floor(at / 60) % 60]) at += 59 - (at % 60);
    else if (seconds[at % 60]) return at;
  }
  return undefined;
}
