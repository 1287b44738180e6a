// Carries stored values through JavaScript unchanged. A string could not hold invalid text, and older Nodes cut it at a NUL.

/** An integer, a real number, NULL, or the hexadecimal bytes of a text after `t`, or of a blob after `b`. */
export type Cell = bigint | number | string | null;

/** The SQL that reads an expression as a cell. */
export function cellOf(expression: string): string {
  const bytes = `hex(${expression})`;
  return `CASE typeof(${expression}) WHEN 'text' THEN 't' || ${bytes} WHEN 'blob' THEN 'b' || ${bytes} ELSE ${expression} END`;
}

/** The SQL for the value of a cell. Its placeholders take the result of `bind`. */
export const cellValue: string = "coalesce(?, CAST(unhex(?) AS TEXT), unhex(?))";

export function bind(cell: Cell): Cell[] {
  if (typeof cell !== "string") return [cell, null, null];
  return cell[0] === "t" ? [null, cell.slice(1), null] : [null, null, cell.slice(1)];
}

export function areSame(one: readonly Cell[], other: readonly Cell[]): boolean {
  return one.length === other.length && one.every((cell, i) => Object.is(cell, other[i]));
}

/** Returns a text that differs for different cells. */
export function idOf(cells: readonly Cell[]): string {
  return cells.map((cell) => (typeof cell === "bigint" ? `i${cell}` : cell)).join();
}
