import type { NodeId } from "@coterie/ports";
import type { Bequest } from "./stored-histories.ts";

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
  /** Asks for a page of the groups that list the asker, from this position. */
  readonly bequestsFrom?: number;
}

export interface Answer {
  /** Positions in `groups`. */
  readonly objects?: readonly number[];
  /** The hashes of a page of names. */
  readonly names?: readonly number[];
  readonly hasMore?: boolean;
  /** The shared journals whose names the host does not know yet. */
  readonly unlisted?: readonly string[];
  /** A page of the groups that list the asker, or those among `groups`. */
  readonly bequests?: readonly Bequest[];
  /** The position of the next page of `bequests`. */
  readonly next?: number;
  /** With the last page: whether the pages have named every group of the host that may list the asker. */
  readonly isComplete?: boolean;
  /** With the last page: as in `StoredHosts`. */
  readonly removed?: readonly NodeId[];
  readonly surveyed?: readonly NodeId[];
  readonly folders?: readonly (readonly [NodeId, number])[];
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
    return (
      isList(message.groups, isText) &&
      [message.namesFrom ?? 0, message.bequestsFrom ?? 0].every(isCount) &&
      isList(message.marks, isMark)
    );
  return (
    message.type === "answer" &&
    isList(message.objects, isCount) &&
    isList(message.names, isCount) &&
    [message.unlisted, message.removed, message.surveyed].every((list) => isList(list, isText)) &&
    isList(message.folders, isMark) &&
    isList(message.bequests, isBequest) &&
    isCount(message.next ?? 0)
  );
}

function isBequest(value: unknown): boolean {
  const { name, ids, history } = (value ?? {}) as Partial<Bequest>;
  if (
    !isText(name) ||
    !history ||
    ![history.id ?? 0, history.membersIndex, history.recoveredIn].every(isCount)
  )
    return false;
  return [ids, history.members].every((list) => list !== undefined && isList(list, isText));
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isText = (value: unknown): boolean => typeof value === "string";
const isMark = (pair: unknown): boolean => Array.isArray(pair) && isText(pair[0]) && isCount(pair[1]);
const isList = (list: unknown, isItem: (item: unknown) => boolean): boolean =>
  list === undefined || (Array.isArray(list) && list.every(isItem));
