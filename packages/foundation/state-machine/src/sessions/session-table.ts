import type { ByteCodec } from "../state-machine.ts";
import { decodeLimits, limitNumbers, limitsBytes, type SessionLimits } from "./session-limits.ts";

export interface Session {
  lastActive: number;
  /** Results up to this number were removed, because the client has received them or because there were too many results. */
  forgotten: number;
  readonly answers: Map<number, Uint8Array>;
}

export interface Table {
  /** The session that was idle longest comes first. */
  readonly sessions: readonly (readonly [number, Session])[];
  /** Undefined until an entry has set them. */
  readonly limits: SessionLimits | undefined;
}

// V8 keeps a short array on its heap, which is many times cheaper, but only until the array's `buffer` is used.
const numberBytes = new Uint8Array(8);
const numberView = new DataView(numberBytes.buffer);

/** Encodes numbers as float64, little endian, followed by `rest`. */
export function encodeNumbers(values: readonly number[], rest?: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(8 * values.length + (rest?.length ?? 0));
  for (let i = 0; i < values.length; i++) {
    numberView.setFloat64(0, values[i]!, true);
    bytes.set(numberBytes, 8 * i);
  }
  if (rest) bytes.set(rest, 8 * values.length);
  return bytes;
}

/**
 * Encodes the table: the number of sessions; for each session its id, lastActive, forgotten and the number of results; for each
 * result its sequence, length and bytes; then the limits, if there are any. All numbers are float64, little endian.
 */
export const table: ByteCodec<Table> = {
  // Uses a single buffer, because there may be millions of results.
  encode({ sessions, limits }) {
    let size = limits ? 8 + limitsBytes : 8;
    for (const [, { answers }] of sessions) {
      size += 32;
      for (const answer of answers.values()) size += 16 + answer.length;
    }
    const bytes = new Uint8Array(size);
    const view = new DataView(bytes.buffer);
    let at = 0;
    const number = (value: number): void => {
      view.setFloat64(at, value, true);
      at += 8;
    };
    number(sessions.length);
    for (const [id, { lastActive, forgotten, answers }] of sessions) {
      for (const value of [id, lastActive, forgotten, answers.size]) number(value);
      for (const [sequence, answer] of answers) {
        number(sequence);
        number(answer.length);
        bytes.set(answer, at);
        at += answer.length;
      }
    }
    if (limits) for (const value of limitNumbers(limits)) number(value);
    return bytes;
  },
  decode(bytes) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    let at = 0;
    const number = (): number => {
      at += 8;
      return view.getFloat64(at - 8, true);
    };
    const sessions: [number, Session][] = [];
    for (let count = number(); count > 0; count--) {
      const id = number();
      const session: Session = { lastActive: number(), forgotten: number(), answers: new Map() };
      for (let answers = number(); answers > 0; answers--) {
        const sequence = number();
        const length = number();
        session.answers.set(sequence, bytes.slice(at, at + length));
        at += length;
      }
      sessions.push([id, session]);
    }
    const limits = decodeLimits(bytes.subarray(at));
    if (limits === undefined && at !== bytes.length) throw new RangeError("The table has an invalid end");
    return { sessions, limits };
  },
};
