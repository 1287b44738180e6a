// Carries stored values through JavaScript unchanged. A string could not hold invalid text.
import { compareBytes } from "@coterie/ports";

/** An integer, a real number, a blob, NULL, or the bytes of a text in hexadecimal. */
export type Cell = bigint | number | Uint8Array | null | string;

/** The SQL that reads an expression as a cell. */
export function cellOf(expression: string): string {
  return `iif(typeof(${expression}) = 'text', hex(${expression}), ${expression})`;
}

/** The SQL for the value of a cell. Its placeholders take the result of `bind`. */
export const cellValue: string = "coalesce(?, CAST(unhex(?) AS TEXT))";

export function bind(cell: Cell): Cell[] {
  return typeof cell === "string" ? [null, cell] : [cell, null];
}

export function isSame(one: Cell | undefined, other: Cell | undefined): boolean {
  return one instanceof Uint8Array && other instanceof Uint8Array
    ? compareBytes(one, other) === 0
    : Object.is(one, other);
}

export function areSame(one: readonly Cell[], other: readonly Cell[]): boolean {
  return one.length === other.length && one.every((cell, i) => isSame(cell, other[i]));
}

/** Returns a text that differs for different cells. */
export function idOf(cells: readonly Cell[]): string {
  return cells.map((cell) => `${typeof cell} ${cell instanceof Uint8Array ? cell.join() : cell}`).join();
}
