/** Loading the locale takes time, which a healthy node need not spend. */
let grouped: Intl.NumberFormat | undefined;

export function numberText(value: number): string {
  grouped ??= new Intl.NumberFormat("en-US");
  return grouped.format(value);
}

/** `1 key`, `2,000 keys`. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${numberText(count)} ${count === 1 ? one : many}`;
}

export function durationText(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 48 * 3_600) return `${Math.floor(seconds / 3_600)} h`;
  return `${numberText(Math.floor(seconds / 86_400))} days`;
}

/** `3 min ago`, `in 2 h`. */
export function distanceText(at: number, now: number): string {
  if (Math.abs(now - at) < 1_000) return "now";
  return at < now ? `${durationText(now - at)} ago` : `in ${durationText(at - now)}`;
}

export function shortened(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax).toWellFormed()}…` : text;
}
