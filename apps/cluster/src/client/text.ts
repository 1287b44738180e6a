import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { TextDecoder } from "node:util";
import { SettingsError } from "@coterie/server/internal";
import { NoTextError } from "../errors.ts";

/** The encoding of a text file, and its line ending. */
export interface TextFormat {
  /** A label of the Encoding Standard, such as `utf-8`, `utf-16le` or `windows-1252`. */
  readonly encoding: string;
  /** The byte that ends a line, after conversion to UTF-8. */
  readonly lineEnd: number;
}

const lineFeed = 10;
const carriageReturn = 13;
const readBytes = 1 << 16;

const marks: readonly (readonly [encoding: string, mark: readonly number[]])[] = [
  ["utf-8", [0xef, 0xbb, 0xbf]],
  ["utf-16le", [0xff, 0xfe]],
  ["utf-16be", [0xfe, 0xff]],
];

/** The encoding that a file's byte-order mark indicates; UTF-8 if there is no mark. */
async function markOf(file: string): Promise<string> {
  const handle = await open(file);
  // Under Yarn's Plug'n'Play, file handles are not disposable.
  await using _ = { [Symbol.asyncDispose]: () => handle.close() };
  if ((await handle.stat()).isFIFO())
    throw new SettingsError(
      `${file} is a pipe, but the input is read more than once: save it in a file first`,
    );
  const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(3), position: 0 });
  const head = buffer.subarray(0, bytesRead);
  return marks.find(([, mark]) => mark.every((byte, i) => head[i] === byte))?.[0] ?? "utf-8";
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding, { fatal: true });
  } catch (error) {
    throw new SettingsError(
      `--encoding ${encoding} is unknown: use for instance utf-8, utf-16le or windows-1252`,
      { cause: error },
    );
  }
}

/**
 * Converts a file to UTF-8 without a byte-order mark. A file whose encoding is UTF-8 is not checked: its bytes are passed on
 * unchanged. Throws `NoTextError` for bytes that are invalid in any other encoding.
 */
export async function* readAsUtf8(file: string, encoding: string): AsyncGenerator<Buffer> {
  const decoder = decoderOf(encoding);
  const chunks = createReadStream(file, { highWaterMark: readBytes }) as AsyncIterable<Buffer>;
  if (decoder.encoding === "utf-8") {
    const [, mark] = marks[0]!;
    let isFirst = true;
    for await (const chunk of chunks) {
      yield isFirst && mark.every((byte, i) => chunk[i] === byte) ? chunk.subarray(mark.length) : chunk;
      isFirst = false;
    }
    return;
  }
  let read = 0;
  try {
    for await (const chunk of chunks) {
      read += chunk.length;
      yield Buffer.from(decoder.decode(chunk, { stream: true }));
    }
    yield Buffer.from(decoder.decode());
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw new NoTextError(`${file} is not ${encoding}: it has an invalid character before byte ${read}`, {
      cause: error,
    });
  }
}

/**
 * Detects the format of a file. If the file has no line feed, carriage returns end its lines, as on old Macs. Otherwise,
 * carriage returns are part of the lines. Throws `NoTextError` if the file is not a text file.
 */
export async function formatOf(file: string, named?: string): Promise<TextFormat> {
  const encoding = named ?? (await markOf(file));
  let lines = 0;
  let hasReturn = false;
  for await (const chunk of readAsUtf8(file, encoding)) {
    const zero = chunk.indexOf(0);
    if (zero >= 0)
      throw new NoTextError(
        `${file} is not a text file: line ${lines + countOf(chunk.subarray(0, zero), lineFeed) + 1} holds a zero byte. If it is UTF-16 without a byte-order mark, add --encoding utf-16le`,
      );
    lines += countOf(chunk, lineFeed);
    hasReturn ||= chunk.includes(carriageReturn);
  }
  return { encoding, lineEnd: lines === 0 && hasReturn ? carriageReturn : lineFeed };
}

function countOf(chunk: Buffer, byte: number): number {
  let count = 0;
  for (let at = chunk.indexOf(byte); at >= 0; at = chunk.indexOf(byte, at + 1)) count++;
  return count;
}
