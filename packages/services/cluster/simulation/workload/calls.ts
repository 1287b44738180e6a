// The calls that the suite `deployed` and the soaks make, and what they leave behind.
import type { Random } from "@coterie/host";

/** The calls that every process can make. `application.ts` says what each one does. */
export const callKinds = [
  ...["get", "put", "pair", "erase", "lease", "watch", "message", "lock", "append"],
  ...["job", "parent", "flow", "run", "workflow"],
] as const;

export interface Call {
  /** `edit` changes a document, which only a node can do. `set` writes a key of its own, in a burst. */
  readonly op: (typeof callKinds)[number] | "edit" | "set";
  /** No two calls have the same id. It also chooses the call's keys, sizes and options. */
  readonly id: number;
}

/** Everything that the calls have stored. */
export interface Contents {
  readonly entries: Readonly<Record<string, { value: string; version: number; revision: number }>>;
  /** The ids of the calls whose messages are in the queues. */
  readonly messages: readonly number[];
  /** The ids in each list object. */
  readonly lists: readonly (readonly number[])[];
  /** The file that the lock protects. */
  readonly counter: number;
  /** The ids in the document. Missing unless it was read. */
  readonly edits?: readonly number[];
}

/** These calls resolve once their work is accepted. The work ends by writing the key `app/done/ID`. */
export const acceptsWork = ({ op }: Call): boolean => ["job", "parent", "flow", "workflow"].includes(op);

/** These calls give their work an id, which guards against a second start. */
export const hasOwnId = ({ op, id }: Call): boolean => op === "workflow" || (op === "job" && id % 3 === 2);

/** A long run uses several lists and queues, so that each can be read in one call. */
export const batchOf = (id: number): number => Math.floor(id / 1_000);

export const registerOf = (id: number): string => `app/register/${batchOf(id)}/${id % 2}`;

/** Most values are small. Some fill several pages of a file. */
export const textOf = (id: number): string => `${id}é`.repeat(id % 11 === 0 ? 1_200 : 1 + (id % 40));

export function drawCall(random: Random, id: number): Call {
  const kinds = [...callKinds, "edit", "get", "get", "put"] as const;
  return { op: kinds[random.between(0, kinds.length - 1)]!, id };
}
