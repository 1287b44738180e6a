import type { Host, LogFields } from "@coterie/node-kit";

const windowMs = 60_000;
const warningsMax = 10;

/** Returns a function that warns the operator. Thousands of runs can fail together, so each topic has a few warnings a minute. */
export function limitedWarnings(host: Host): (topic: string, text: string, fields?: LogFields) => void {
  const windows = new Map<string, { readonly until: number; count: number }>();
  return (topic, text, fields) => {
    const now = host.clock.now();
    if (!(now < (windows.get(topic)?.until ?? Number.NaN)))
      windows.set(topic, { until: now + windowMs, count: 0 });
    const count = ++windows.get(topic)!.count;
    if (count < warningsMax) host.warn(text, fields);
    else if (count === warningsMax)
      host.warn(`${text}\nFor up to a minute, further warnings of this kind are left out.`, fields);
  };
}
