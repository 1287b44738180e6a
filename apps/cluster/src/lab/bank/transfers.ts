import { createReadStream } from "node:fs";
import type { Random } from "@coterie/host";
import { CsvError, parse } from "csv-parse";

/** A file does not contain valid transfers. Nothing was moved. */
class TransfersError extends Error {
  readonly code = "TRANSFERS";
  override readonly name = "TransfersError";
}

/** A transfer of money from one account to another. */
export interface Transfer {
  /** Unique, so that a repeated transfer is booked once. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly cents: number;
}

const accountLengthMax = 128;
const transfersMax = 1_000_000;
const columns = ["from", "to", "amount"] as const;

const delimiters = [",", ";", "\t", "|"];
/** The header must be in this many bytes. Spreadsheets put titles above it. */
const headBytes = 65_536;

/** Parses `12`, `12.5`, `12.50` or `12,50`; undefined for anything else, and for 0. */
function centsOf(text: string): number | undefined {
  const [, whole, hundredths = ""] = /^(\d{1,12})(?:[.,](\d{1,2}))?$/.exec(text) ?? [];
  const cents = Number(whole) * 100 + Number(hundredths.padEnd(2, "0"));
  return cents > 0 ? cents : undefined;
}

const columnOf = (name: string): string => name.replaceAll('"', "").trim().toLowerCase();

/** Finds the line that names the most columns, and its delimiter. `line` counts from 1. */
async function findHeader(file: string): Promise<{ line: number; delimiter: string; missing: string[] }> {
  const bytes = Buffer.concat(await createReadStream(file, { end: headBytes }).toArray());
  const text = new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
  let best = { line: 1, delimiter: ",", missing: text.trim() === "" ? [] : [...columns] };
  for (const [index, line] of text.split(/\r\n?|\n/).entries())
    for (const delimiter of delimiters) {
      const names = line.split(delimiter).map(columnOf);
      const missing = columns.filter((column) => !names.includes(column));
      if (missing.length < best.missing.length) best = { line: index + 1, delimiter, missing };
    }
  return best;
}

/**
 * Reads transfers from a CSV file with the columns `from`, `to` and `amount`, in any order. Other columns, empty rows and lines
 * above the header are ignored. Throws `TransfersError`, which names the invalid line.
 */
export async function readTransfers(file: string): Promise<Transfer[]> {
  const transfers: Transfer[] = [];
  const refuse = (why: string): never => {
    throw new TransfersError(`${file}: ${why}`);
  };
  const { line: headerLine, delimiter, missing } = await findHeader(file);
  if (missing.length > 0)
    refuse(`a line must name the columns ${columns.join(", ")}; there is no ${missing[0]}`);
  const header = (names: readonly string[]): string[] => {
    const known = names.map(columnOf);
    for (const column of columns)
      if (known.filter((name) => name === column).length !== 1)
        refuse(`line ${headerLine} must name the column ${column} once`);
    return known;
  };
  const parser = parse({
    ...{ columns: header, delimiter, record_delimiter: ["\r\n", "\n", "\r"], from_line: headerLine },
    ...{ bom: true, trim: true, skip_empty_lines: true, skip_records_with_empty_values: true, info: true },
  });
  const source = createReadStream(file).on("error", (error) => parser.destroy(error));
  try {
    for await (const { record, info } of source.pipe(parser)) {
      const { from, to, amount } = record as Record<(typeof columns)[number], string>;
      const cents = centsOf(amount);
      const line = `line ${info.lines}`;
      if (cents === undefined)
        refuse(`${line} has the amount ${JSON.stringify(amount)}: write it like 12.50, above 0`);
      for (const account of [from, to])
        if (account === "" || account.length > accountLengthMax)
          refuse(`${line}: an account's name has 1 to ${accountLengthMax} characters`);
        else if (account.includes("\uFFFD")) refuse(`${line} is not valid UTF-8: save the file as UTF-8`);
      if (from === to) refuse(`${line} goes from ${from} to itself`);
      if (transfers.length === transfersMax) refuse(`it has more than ${transfersMax} transfers: split it`);
      transfers.push({ id: String(transfers.length + 1), from, to, cents: cents! });
    }
  } catch (error) {
    if (error instanceof CsvError) refuse(`it is not valid CSV: ${error.message}`);
    throw error;
  }
  if (transfers.length === 0) refuse("it has no transfers");
  return transfers;
}

const people = ["Ann", "Bob", "Cid", "Dora", "Eve", "Finn", "Gus", "Hal", "Ida", "Jon", "Kim", "Lea"];

/** Generates random transfers between a dozen people. */
export function drawTransfers(count: number, random: Random): Transfer[] {
  return Array.from({ length: count }, (_, i) => {
    const from = random.between(0, people.length - 1);
    const to = (from + random.between(1, people.length - 1)) % people.length;
    return { id: String(i + 1), from: people[from]!, to: people[to]!, cents: random.between(1, 10_000) };
  });
}
