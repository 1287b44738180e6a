/** The headers with which a propagator of OpenTelemetry continues a trace, such as `traceparent`. Jobs and runs store them. */
export type TraceContext = Readonly<Record<string, string>>;

const valueLengthMax = 1_024;
/** The names and values together. */
const lengthMax = 2_048;
const fieldsMax = 16;
const namePattern = /^[a-z][\w-]{0,63}$/i;
const valuePattern = /^[\t -~]+$/;
const parentPattern = /^(?!ff)[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})[\da-f]{16}-[\da-f]{2}(?:$|-)/;

/** Returns the valid headers of any value, as far as they fit; undefined if there are none. */
export function validTraceContext(value: unknown): TraceContext | undefined {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value) || Array.isArray(value))
    return undefined;
  const valid: Record<string, string> = {};
  let room = lengthMax;
  for (const name of Object.keys(value).slice(0, fieldsMax)) {
    const given: unknown = value[name as never];
    if (typeof given !== "string" || !namePattern.test(name)) continue;
    const text = leadingMembers(given, Math.min(valueLengthMax, room - name.length));
    if (!valuePattern.test(text) || (name === "traceparent" && !parentPattern.test(text))) continue;
    valid[name] = text;
    room -= name.length + text.length;
  }
  return room < lengthMax ? valid : undefined;
}

/** `baggage` and `tracestate` are lists, so they stay valid without their last members. */
function leadingMembers(list: string, room: number): string {
  return list.length <= room ? list : list.slice(0, Math.max(0, list.lastIndexOf(",", room)));
}

/** Returns `{ traceId }` if the value is a context in the format of the W3C. */
export function traceIdIn(value: unknown): { readonly traceId: string } | undefined {
  const parent = (value as TraceContext | null | undefined)?.traceparent;
  const traceId = typeof parent === "string" ? parentPattern.exec(parent)?.[1] : undefined;
  return traceId === undefined ? undefined : { traceId };
}

/** The options of a call may come from another copy of this package. */
const traceKey: unique symbol = Symbol.for("coterie.trace");

/** Options for Coterie's own calls, which continue this context instead of the active one. A process without an SDK passes it on. */
export function continuing(context: TraceContext | undefined): object | undefined {
  return context && { [traceKey]: context };
}

/** Options for Coterie's own tasks and workers, which have no spans. */
export const untraced: object = { [traceKey]: false };

/** The context of `continuing`, or false for `untraced`. */
export function traceOption(options: object): TraceContext | false | undefined {
  return (options as { readonly [traceKey]?: TraceContext | false } | null)?.[traceKey];
}
