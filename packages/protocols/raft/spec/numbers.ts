// The specification numbers nodes, folders, charters and entries, each in the order of their first appearance.
import type { NodeId } from "@coterie/host";

export const ids: readonly NodeId[] = ["n1", "n2", "n3", "n4"];

export function numberOf(id: NodeId): number {
  return ids.indexOf(id);
}

interface Position {
  readonly index: number;
  readonly term: number;
}

type HistoryId = number | undefined;

export class Numbers {
  readonly #marks = new Map<NodeId, number[]>(ids.map((id) => [id, []]));
  readonly #parents = new Map<HistoryId, HistoryId>();
  readonly #entries: (Position & { readonly history: HistoryId })[] = [];

  /** Whether a run must end, because the replay has little room left. */
  get areUsedUp(): boolean {
    const hasManyMarks = [...this.#marks.values()].some(({ length }) => length > 25);
    return hasManyMarks || this.#entries.length > 160 || this.#parents.size > 50;
  }

  mark(id: NodeId, mark: number): number {
    const marks = this.#marks.get(id)!;
    return marks.indexOf(mark) + 1 || marks.push(mark);
  }

  /** `parent`: the history that an adoption continues. */
  addCharter(history: number, parent?: number): void {
    if (!this.#parents.has(history)) this.#parents.set(history, parent);
  }

  charter(history: HistoryId): number {
    return [...this.#parents.keys()].indexOf(history) + 1;
  }

  addEntry(history: HistoryId, { index, term }: Position): void {
    this.#entries.push({ history, index, term });
  }

  /** An entry that no leader has appended gets a number that no step accepts. */
  entry(history: HistoryId, { index, term }: Position): number {
    if (index === 0) return 0;
    // An adopted log begins with the entries of earlier histories.
    for (let id = history; id !== undefined; id = this.#parents.get(id)) {
      const found = this.#entries.findIndex(
        (one) => one.history === id && one.index === index && one.term === term,
      );
      if (found >= 0) return found + 1;
    }
    return this.#entries.length + 1;
  }

  latestHistoryWith({ index, term }: Position): HistoryId {
    return this.#entries.findLast((one) => one.index === index && one.term === term)?.history;
  }

  /** The last entry that the leader of this term has appended. */
  lastOfTerm(history: HistoryId, term: number): number {
    return this.#entries.findLastIndex((one) => one.history === history && one.term === term) + 1;
  }
}
