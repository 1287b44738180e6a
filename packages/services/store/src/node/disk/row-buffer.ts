import type { SqliteFile } from "@coterie/service-kit/internal/disk";

const rowsMax = 32;
/** For a larger record, the cost of its own statement does not matter. */
const recordBytesMax = 4_096;

/** Inserts the rows of a table in groups, because a statement costs more than the small row that it inserts. */
export class RowBuffer {
  readonly #file: SqliteFile;
  readonly #insertOne: string;
  readonly #insertAll: string;
  /** The number and the record of each row. */
  #values: (number | Uint8Array)[] = [];

  constructor(file: SqliteFile, table: string) {
    this.#file = file;
    this.#insertOne = `INSERT INTO ${table} VALUES (?, ?)`;
    // Without OR FAIL, SQLite would copy each page that the statement changes, to be able to undo the statement.
    this.#insertAll = `INSERT OR FAIL INTO ${table} VALUES (?, ?)${", (?, ?)".repeat(rowsMax - 1)}`;
  }

  add(number: number, record: Uint8Array): void {
    if (this.#values.push(number, record) === 2 * rowsMax || record.length > recordBytesMax) this.flush();
  }

  /** Inserts the waiting rows. Returns false if there were none. */
  flush(): boolean {
    const values = this.#values;
    this.#values = [];
    if (values.length === 2 * rowsMax) this.#file.run(this.#insertAll, ...values);
    else
      for (let i = 0; i < values.length; i += 2) this.#file.run(this.#insertOne, values[i]!, values[i + 1]!);
    return values.length > 0;
  }
}
