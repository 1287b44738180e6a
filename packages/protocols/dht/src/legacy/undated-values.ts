// Merged values up to format 8, which do not record their earliest write.
import type { Entry, Stamp } from "../gen/dht.ts";

/** The earliest write in a merged value. An undated value gives its own timestamp as an estimate. */
export function sinceOf({ since, stamp }: Entry): Stamp {
  return since ?? asEstimate(stamp!);
}

/** Whether the value may contain still earlier writes. They all precede the first confirmed deletion. */
export function isEstimate(since: Stamp): boolean {
  return since.writer === "";
}

export function asEstimate(since: Stamp): Stamp {
  return { ...since, writer: "" };
}
