import { checkOptionNames } from "../arguments.ts";
import { HistoryError } from "../errors.ts";
import { TextStream } from "./decoder.ts";
import { assertHistory, type History, type Operation, type ProcessId } from "./operation.ts";

/** Limits for reading a history. */
export interface ReadOptions {
  /** Maximum length of a line in UTF-16 code units. Default 1,048,576. */
  readonly lineLengthMax?: number | undefined;
  /** Maximum number of operations. Default 10,000,000. */
  readonly operationsMax?: number | undefined;
}

/**
 * Parses a history in JSON lines. Each line is either a complete operation,
 *
 *     {"process":1,"invokedAt":3,"completedAt":7,"input":…,"output":…,"outcome":"ok"}
 *
 * or an event as a client would log it, with separate lines for the start and the end of an operation:
 *
 *     {"process":1,"type":"invoke","time":3,"input":…}
 *     {"process":1,"type":"ok","time":7,"output":…}
 *
 * An operation may also end with `failed` or `unknown`. Without an end, its outcome is unknown. Empty lines and lines that begin with
 * # are ignored. Bytes are decoded as UTF-8 or UTF-16, with or without a byte-order mark.
 *
 * Throws `HistoryError` with the line number at the first invalid line.
 */
export function parseHistory(text: string | Uint8Array, options: ReadOptions = {}): History {
  const reader = new HistoryReader(options);
  reader.take(text);
  return reader.end();
}

/** Like `parseHistory`, for text or bytes in chunks of any size, such as a file's read stream. */
export async function readHistory(
  pieces: AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>,
  options: ReadOptions = {},
): Promise<History> {
  const reader = new HistoryReader(options);
  for await (const piece of pieces) reader.take(piece);
  return reader.end();
}

/** Formats a history as JSON lines, with one complete operation per line. Inputs and outputs must be JSON values. */
export function formatHistory(history: History): string {
  return history.map((operation) => `${JSON.stringify(operation)}\n`).join("");
}

type Fields = Readonly<Record<string, unknown>>;

class HistoryReader {
  readonly #operations: Operation[] = [];
  readonly #lines: number[] = [];
  /** The current operation of each process. */
  readonly #open = new Map<ProcessId, number>();
  readonly #lineLengthMax: number;
  readonly #operationsMax: number;
  readonly #text = new TextStream();
  #line = 0;
  /** The start of an incomplete line. */
  #rest = "";

  constructor(options: ReadOptions) {
    checkOptionNames("the history reader", options, ["lineLengthMax", "operationsMax"]);
    this.#lineLengthMax = options.lineLengthMax ?? 1024 * 1024;
    this.#operationsMax = options.operationsMax ?? 10_000_000;
  }

  take(piece: string | Uint8Array): void {
    this.#take(this.#text.take(piece));
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split("\n");
    this.#rest = lines.pop()!;
    for (const line of lines) this.#read(line);
    // Rejects a line that is too long before it is complete. Otherwise a file without line ends would fill the memory.
    if (this.#rest.length > this.#lineLengthMax) this.#read(this.#rest);
  }

  end(): History {
    this.#take(this.#text.end());
    if (this.#rest !== "") this.#read(this.#rest);
    try {
      assertHistory(this.#operations);
    } catch (error) {
      if (!(error instanceof HistoryError) || error.operation === undefined) throw error;
      throw new HistoryError(error.reason, { line: this.#lines[error.operation]! }, { cause: error });
    }
    return this.#operations;
  }

  #read(text: string): void {
    this.#line++;
    if (text.length > this.#lineLengthMax)
      throw this.#error(
        `the line has at least ${text.length} characters, and ${this.#lineLengthMax} are allowed`,
      );
    const line = this.#line === 1 && text.startsWith("\uFEFF") ? text.slice(1).trim() : text.trim();
    if (line === "" || line.startsWith("#")) return;
    const fields = this.#parse(line);
    const process = fields.process;
    if (typeof process !== "string" && typeof process !== "number")
      throw this.#error("process must be a string or a number");
    if (fields.type === undefined) this.#add(this.#operation(process, fields));
    else if (fields.type === "invoke") this.#invoke(process, fields);
    else this.#complete(process, fields);
  }

  #parse(line: string): Fields {
    let value: unknown;
    try {
      value = JSON.parse(line);
    } catch (cause) {
      if (line.includes("\0"))
        throw this.#error("it is not JSON: if the file is UTF-16, pass its bytes instead of a string", cause);
      throw this.#error(`it is not JSON (truncated?): ${line.slice(0, 60)}`, cause);
    }
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw this.#error("the line must be a JSON object");
    return value as Fields;
  }

  #operation(process: ProcessId, fields: Fields): Operation {
    const { input, outcome } = fields;
    const invokedAt = this.#time(fields, "invokedAt");
    const completedAt = fields.completedAt == null ? undefined : this.#time(fields, "completedAt");
    if (outcome === "ok") {
      if (completedAt === undefined) throw this.#error("an operation with outcome ok needs completedAt");
      return { process, invokedAt, completedAt, input, output: fields.output ?? null, outcome };
    }
    if (outcome !== "failed" && outcome !== "unknown")
      throw this.#error(`outcome must be "ok", "failed" or "unknown", not ${JSON.stringify(outcome)}`);
    return { process, invokedAt, ...(completedAt !== undefined && { completedAt }), input, outcome };
  }

  #invoke(process: ProcessId, fields: Fields): void {
    if (this.#open.has(process))
      throw this.#error(
        `process ${process} starts an operation before its last one has ended: first end that one, as unknown if necessary`,
      );
    this.#open.set(process, this.#operations.length);
    const invokedAt = this.#time(fields, "time");
    this.#add({ process, invokedAt, input: fields.input, outcome: "unknown" });
  }

  #complete(process: ProcessId, fields: Fields): void {
    const { type } = fields;
    if (type !== "ok" && type !== "failed" && type !== "unknown")
      throw this.#error(`type must be "invoke", "ok", "failed" or "unknown", not ${JSON.stringify(type)}`);
    const index = this.#open.get(process);
    if (index === undefined) throw this.#error(`process ${process} has no operation to end`);
    this.#open.delete(process);
    const { invokedAt, input } = this.#operations[index]!;
    const ended = { invokedAt, completedAt: this.#time(fields, "time"), input, output: fields.output };
    this.#operations[index] = this.#operation(process, { ...ended, outcome: type });
  }

  #add(operation: Operation): void {
    if (this.#operations.length >= this.#operationsMax)
      throw this.#error(`the history has more than the allowed ${this.#operationsMax} operations`);
    this.#operations.push(operation);
    this.#lines.push(this.#line);
  }

  #time(fields: Fields, name: string): number {
    const time = fields[name];
    if (typeof time !== "number") throw this.#error(`${name} must be a number, not ${JSON.stringify(time)}`);
    return time;
  }

  #error(reason: string, cause?: unknown): HistoryError {
    return new HistoryError(reason, { line: this.#line }, cause === undefined ? undefined : { cause });
  }
}
