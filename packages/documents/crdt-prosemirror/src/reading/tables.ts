import { Fragment, type Node } from "prosemirror-model";

/**
 * Makes a table of prosemirror-tables rectangular after concurrent changes. If each editor repaired the table and shared its
 * repair, the table would grow without end. `ids` has the container id of each row, and gets the ids of the changed rows.
 */
export function evenRows(all: readonly Node[], ids: WeakMap<Node, string>): Node[] {
  const rows = withoutStrayCells(all, ids);
  const widths = rows.map(() => 0);
  for (const [index, row] of rows.entries())
    for (const { attrs } of row.content.content) {
      const end = Math.min(rows.length, index + spanOf(attrs.rowspan));
      for (let below = index; below < end; below++) widths[below]! += spanOf(attrs.colspan);
    }
  const width = widths.reduce((a, b) => Math.max(a, b), 0);
  return rows.map((row, index) => {
    const missing = Math.min(width - widths[index]!, addedCellsMax);
    const type = row.lastChild?.type;
    if (missing === 0 || type === undefined || row.type.spec.tableRole !== "row") return row;
    const cells = Array.from({ length: missing }, () => type.createAndFill() ?? []).flat();
    const [whole, id] = [row.copy(row.content.append(Fragment.from(cells))), ids.get(row)];
    if (id !== undefined) ids.set(whole, id);
    return whole;
  });
}

/** Bounds the work for a cell with a huge span. */
const addedCellsMax = 256;

const spanOf = (span: unknown): number => (Number.isInteger(span) && Number(span) > 0 ? Number(span) : 1);

/** A new cell is cut off from its row if another user inserts a row at the same place. It is hidden while it is empty. */
function withoutStrayCells(rows: readonly Node[], ids: WeakMap<Node, string>): Node[] {
  const widest = new Map<string | undefined, number>();
  for (const row of rows) widest.set(ids.get(row), Math.max(row.childCount, widest.get(ids.get(row)) ?? 0));
  const isEmpty = (cell: Node): boolean => cell.childCount === 1 && cell.firstChild!.nodeSize === 2;
  return rows.filter(
    (row) =>
      !ids.has(row) || row.childCount === widest.get(ids.get(row)) || !row.content.content.every(isEmpty),
  );
}
