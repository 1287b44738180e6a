import type { NodeId } from "@coterie/ports";

/** The folder and process that send a message. */
export interface Sender {
  readonly mark: number;
  readonly epoch: number;
  /** The receiver's mark, if a later one has replaced it. */
  readonly replaced?: number | undefined;
}

export interface Question {
  /** Names of groups. The answer says to which of them the host objects. */
  readonly groups?: readonly string[];
  /** Asks for a page of the names that the host knows, from this position. */
  readonly namesFrom?: number;
  /** With the first page: the marks that the record will list. */
  readonly marks?: readonly (readonly [NodeId, number])[] | undefined;
}

export interface Answer {
  /** Positions in `groups`. */
  readonly objects?: readonly number[];
  /** The hashes of a page of names. */
  readonly names?: readonly number[];
  readonly hasMore?: boolean;
  /** The shared journals whose names the host does not know yet. */
  readonly unlisted?: readonly string[];
}

/** An answer repeats the `id` of its question. */
export type RegisterMessage = Sender & { readonly id: number } & (
    | ({ readonly type: "question" } & Question)
    | ({ readonly type: "answer" } & Answer)
  );

/** JSON is not checked when it is decoded. */
export function isWellFormed(message: RegisterMessage): boolean {
  if (typeof message !== "object" || message === null) return false;
  if (![message.id, message.mark, message.epoch].every(isCount)) return false;
  if (message.type === "question")
    return isList(message.groups, isText) && isCount(message.namesFrom ?? 0) && isList(message.marks, isMark);
  return (
    message.type === "answer" &&
    isList(message.objects, isCount) &&
    isList(message.names, isCount) &&
    isList(message.unlisted, isText)
  );
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isText = (value: unknown): boolean => typeof value === "string";
const isMark = (pair: unknown): boolean => Array.isArray(pair) && isText(pair[0]) && isCount(pair[1]);
const isList = (list: unknown, isItem: (item: unknown) => boolean): boolean =>
  list === undefined || (Array.isArray(list) && list.every(isItem));
