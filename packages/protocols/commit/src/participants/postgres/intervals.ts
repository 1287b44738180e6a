// Carries the intervals in the rows of `pg` to another node. Without `toPostgres`, one that is passed back would be sent as JSON.

/** The value of the field `isInterval` on the way. No JSON document has a bigint. */
const mark = 1n;

function convertCells(rows: readonly unknown[], convert: (value: object) => object): void {
  const visit = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.map(visit)
      : typeof value === "object" && value !== null
        ? convert(value)
        : value;
  for (const row of rows as Record<string, unknown>[])
    for (const key of Object.keys(row)) row[key] = visit(row[key]);
}

export function makeIntervalsPlain(rows: readonly unknown[]): void {
  convertCells(rows, (value) =>
    value.constructor?.name === "PostgresInterval" ? { ...value, isInterval: mark } : value,
  );
}

export function restoreIntervals(rows: readonly unknown[]): void {
  convertCells(rows, (value) => {
    if (!("isInterval" in value) || value.isInterval !== mark) return value;
    const { isInterval: _, ...units } = value;
    return Object.defineProperty(units, "toPostgres", { value: toPostgres });
  });
}

function toPostgres(this: object): string {
  return (
    Object.entries(this)
      .map(([unit, count]) => `${count} ${unit}`)
      .join(" ") || "0"
  );
}
