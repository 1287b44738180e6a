// Logs and configurations. A mark is the number of a node's folder: 1, 2, 3.

/** For each node, the mark that a configuration lists; 0 if the node is no voter. */
export type Marks = readonly number[];
/** A voter that a recovery has named. Any folder counts for it. */
export const anyFolder = 13;
/** A voter for which no folder counts. */
export const noFolder = 14;
/** A voter for which any original folder counts. */
export const unmarked = 15;
/** Added to the mark of an original folder. */
export const original = 16;

/** A log is its last entry, which links to the log before it. A charter is the first entry. Each entry stands for a write. */
export interface Log {
  readonly id: number;
  readonly before: Log | undefined;
  readonly length: number;
  readonly term: number;
  readonly history: string;
  /** The history that an adoption or a recovery has continued. */
  readonly parent: string | undefined;
  readonly isRecovered: boolean;
  readonly marks: Marks;
  /** The outgoing voters of a joint configuration. */
  readonly old: Marks | undefined;
  /** The length of the log at its latest configuration. */
  readonly changedAt: number;
}

export type Change = Partial<Pick<Log, "history" | "parent" | "isRecovered" | "marks" | "old">>;

export const empty: Log = {
  id: 0,
  before: undefined,
  length: 0,
  term: 0,
  history: "",
  parent: undefined,
  isRecovered: false,
  marks: [],
  old: undefined,
  changedAt: 0,
};

/** Numbers all logs of a search, so that a state needs one number for each. Equal logs are the same object. */
export class Logs {
  readonly #all: Log[] = [empty];
  readonly #known = new Map<string, Log>();

  at(id: number): Log {
    return this.#all[id]!;
  }

  extend(before: Log, term: number, change?: Change): Log {
    const key = `${before.id} ${term} ${change ? JSON.stringify(change) : ""}`;
    const known = this.#known.get(key);
    if (known) return known;
    if (this.#all.length === 2 ** 16) throw new RangeError("The search has too many logs.");
    const length = before.length + 1;
    const configuration = change?.marks && { old: undefined, changedAt: length };
    const log = { ...before, ...configuration, ...change, id: this.#all.length, before, length, term };
    this.#all.push(log);
    this.#known.set(key, log);
    return log;
  }

  charter(marks: Marks, history = `charter ${marks}`): Log {
    return this.extend(empty, 0, { marks, history });
  }
}

export function cut(log: Log, length: number): Log {
  return log.length > length ? cut(log.before!, length) : log;
}

export function has(log: Log, part: Log): boolean {
  return cut(log, part.length) === part;
}

export function isLater(one: Log, other: Log): boolean {
  return one.term === other.term ? one.length > other.length : one.term > other.term;
}

/** Whether the logs have different entries with the same index and term, which replication would take for equal. */
export function matchFalsely(one: Log, other: Log): boolean {
  const length = Math.min(one.length, other.length);
  for (let a = cut(one, length), b = cut(other, length); a !== b; a = a.before!, b = b.before!)
    if (a.term === b.term && a.term > 0) return true;
  return false;
}

/** Whether the histories are equal, or differ by an adoption that has reached only some folders. */
export function areKin(one: Log, other: Log): boolean {
  return [one.history, one.parent].some((id) => id && (id === other.history || id === other.parent));
}

export function isVoter({ marks, old }: Log, node: number): boolean {
  return Boolean(marks[node] || old?.[node]);
}

export function markOf(folder: number): number {
  return folder % original;
}

export function show(marks: Marks): string {
  const shown = (mark: number): string | number =>
    mark === unmarked ? "" : mark === anyFolder ? "*" : mark % noFolder;
  return marks.flatMap((mark, node) => (mark ? [`${nameOf(node)}${shown(mark)}`] : [])).join(" ");
}

export function nameOf(node: number): string {
  return "abcde"[node]!;
}
