import { json, type StateMachine } from "@coterie/state-machine";

/** The result of a command: the number of rows, and the command's place in the log. */
export interface Written {
  readonly count: number;
  readonly index: number;
  readonly term: number;
}

/** A table to which each command adds a row. A read returns all rows. */
export function rowsMachine(rowBytes: number): StateMachine<number, Written, null, readonly number[]> {
  let rows: number[] = [];
  return {
    commands: json<number>(),
    results: json<Written>(),
    apply: (row, { index, term }) => ({ count: rows.push(row), index, term: term! }),
    query: () => rows.slice(),
    snapshot() {
      const bytes = new Uint8Array(rows.length * rowBytes);
      const view = new DataView(bytes.buffer);
      for (const [i, row] of rows.entries()) view.setUint32(i * rowBytes, row);
      return rows.length === 0 ? [] : [bytes];
    },
    // As with a table in a database, a snapshot without rows is valid.
    async restore(chunks) {
      const restored: number[] = [];
      let at = 0;
      for await (const chunk of chunks) {
        // A row may span two chunks. Its first four bytes hold its number.
        for (let i = 0; i < chunk.length;) {
          const offset = (at + i) % rowBytes;
          if (offset === 0) restored.push(0);
          if (offset < 4) restored.push(restored.pop()! * 256 + chunk[i]!);
          i += offset < 4 ? 1 : rowBytes - offset;
        }
        at += chunk.length;
      }
      rows = restored;
    },
  };
}

/**
 * What the answers have shown of one history of the table. All rows differ, so the answers are linearizable exactly if they agree
 * on the place of each row, and no call finds fewer rows than an answer before its start.
 */
export class KnownRows {
  /** Has holes where no answer has shown the row yet. */
  #rows: number[] = [];
  #written: Written[] = [];
  readonly #places: Map<number, number> = new Map();

  /** The most rows that an answer has shown. */
  get length(): number {
    return this.#rows.length;
  }

  /** A new history that begins with a log of this one, and must keep the acknowledged commands of that log. */
  fork(isInLog: (written: Written) => boolean): KnownRows {
    const next = new KnownRows();
    next.#written = this.#written.filter(isInLog);
    next.#rows = this.#rows.slice(0, Math.max(0, ...next.#written.map(({ count }) => count)));
    return next;
  }

  /** Notes an acknowledged command that began when `before` rows were known. Returns what is wrong. */
  written(row: number, written: Written, before: number): string | undefined {
    const { count } = written;
    this.#written.push(written);
    if (count <= before)
      return `the command ${row} became row ${count}, but ${before} rows existed before it`;
    return this.#note(row, count - 1);
  }

  /** Notes the answer of a read that began when `before` rows were known. Returns what is wrong. */
  read(rows: readonly number[], before: number): string | undefined {
    if (rows.length < before) return `a read has ${rows.length} rows, but ${before} existed before it`;
    for (let i = 0; i < rows.length; i++) {
      const wrong = this.#rows[i] === rows[i] ? undefined : this.#note(rows[i]!, i);
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  }

  #note(row: number, at: number): string | undefined {
    const [known, place] = [this.#rows[at] ?? row, this.#places.get(row) ?? at];
    if (known !== row) return `row ${at + 1} is ${row}, but it was ${known} in an earlier answer`;
    if (place !== at) return `the command ${row} is both row ${place + 1} and row ${at + 1}`;
    this.#rows[at] = row;
    this.#places.set(row, at);
    return undefined;
  }
}
