import type { Numbers } from "./operators.ts";

// Lists of parts for collective operations. Serializing a typed array would copy it, and would deliver it as a view of a buffer
// that other parts share.

/** Typed arrays of at least this length are sent as messages of their own. For shorter ones, a copy is faster. */
const apartBytes = 1 << 13;

/** The processes of one collective operation, with a channel that no other operation uses. */
export interface Members {
  readonly rank: number;
  readonly size: number;
  send(data: unknown, to: number): Promise<void>;
  recv<T>(source: number): Promise<T>;
}

interface Head {
  readonly parts: unknown[];
  /** The indexes of the parts that follow as messages of their own. */
  readonly apart: readonly number[];
}

export function isNumbers(value: unknown): value is Numbers {
  return ArrayBuffer.isView(value) && !(value instanceof DataView) && !Buffer.isBuffer(value);
}

export async function sendList({ send }: Members, parts: readonly unknown[], to: number): Promise<void> {
  const head = { parts: [...parts], apart: [] as number[] };
  for (const [at, part] of parts.entries())
    if (isNumbers(part) && part.byteLength >= apartBytes) {
      head.parts[at] = null;
      head.apart.push(at);
    }
  await Promise.all([send(head, to), ...head.apart.map((at) => send(parts[at], to))]);
}

/** Each typed array in the result has a buffer of its own. */
export async function recvList<T>({ recv }: Members, source: number): Promise<T[]> {
  const head = await recv<Head>(source);
  const parts = head.parts.map((part) => (isNumbers(part) ? part.slice() : part));
  await Promise.all(
    head.apart.map(async (at) => {
      parts[at] = await recv(source);
    }),
  );
  return parts as T[];
}
