import { CommandFormatError } from "./errors.ts";
import { decodeLimits, limitNumbers, limitsBytes, type SessionLimits } from "./sessions/session-limits.ts";

/** The content of a log entry. */
export type LoggedCommand =
  /** A command that is applied each time it appears in the log. */
  | { readonly kind: "plain"; readonly command: Uint8Array }
  /** A command that is applied only once, even if it appears in the log several times. */
  | {
      readonly kind: "once";
      readonly session: number;
      /** The number of the command within its session, from 1. */
      readonly sequence: number;
      /** The client has received all results up to this number, so they need not be stored. */
      readonly answered: number;
      readonly command: Uint8Array;
    }
  /** Opens a session with this id. From then on, the limits apply to all sessions. */
  | { readonly kind: "open"; readonly session: number; readonly limits: SessionLimits }
  /** Opens a session whose id is the index of this entry. Only old logs have it. */
  | { readonly kind: "open"; readonly session?: undefined; readonly limits?: undefined }
  | { readonly kind: "close"; readonly session: number };

const kinds = { plain: 0, once: 1, openAtIndex: 2, close: 3, open: 4 } as const;

/*
 * Layout: one byte of kind; `once`: session, sequence, answered (float64 each, little endian: safe integers), then
 * the command; `plain`: the command; `close`: session; `open`: session, then the limits.
 */
const onceHeaderBytes = 1 + 3 * 8;

const slabBytes = 8_192;

/**
 * Lets short commands share a buffer, because allocating a buffer for each command would cost more than encoding it. Each log needs
 * its own: otherwise, every entry of a quiet log would keep a buffer full of a busy log's commands in memory.
 */
export class Slabs {
  #slab: ArrayBuffer = new ArrayBuffer(0);
  #used = 0;

  allocate(length: number): Uint8Array {
    if (length > slabBytes / 8) return new Uint8Array(length);
    if (this.#used + length > this.#slab.byteLength) {
      // A slab starts small, because a host may have thousands of quiet logs.
      this.#slab = new ArrayBuffer(Math.min(slabBytes, Math.max(length, 2 * this.#slab.byteLength)));
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#slab, this.#used - length, length);
  }
}

const sharedSlabs = new Slabs();

/** Throws `CommandFormatError` for numbers that are not valid counters. */
export function encodeCommand(logged: LoggedCommand): Uint8Array {
  return encodeCommandIn(sharedSlabs, logged);
}

export function encodeCommandIn(slabs: Slabs, logged: LoggedCommand): Uint8Array {
  switch (logged.kind) {
    case "plain": {
      const bytes = slabs.allocate(1 + logged.command.length);
      bytes[0] = kinds.plain;
      bytes.set(logged.command, 1);
      return bytes;
    }
    case "once": {
      const bytes = slabs.allocate(onceHeaderBytes + logged.command.length);
      const view = new DataView(bytes.buffer, bytes.byteOffset, onceHeaderBytes);
      bytes[0] = kinds.once;
      setCounter(view, 1, logged.session);
      setCounter(view, 9, logged.sequence);
      setCounter(view, 17, logged.answered);
      bytes.set(logged.command, onceHeaderBytes);
      return bytes;
    }
    case "open": {
      if (logged.limits === undefined) return Uint8Array.of(kinds.openAtIndex);
      const bytes = new Uint8Array(9 + limitsBytes);
      const view = new DataView(bytes.buffer);
      bytes[0] = kinds.open;
      setCounter(view, 1, logged.session);
      for (const [i, limit] of limitNumbers(logged.limits).entries()) view.setFloat64(9 + 8 * i, limit, true);
      return bytes;
    }
    case "close": {
      const bytes = new Uint8Array(9);
      bytes[0] = kinds.close;
      setCounter(new DataView(bytes.buffer), 1, logged.session);
      return bytes;
    }
  }
}

/** Throws `CommandFormatError`. */
export function decodeCommand(bytes: Uint8Array): LoggedCommand {
  if (bytes[0] === kinds.plain) return { kind: "plain", command: bytes.subarray(1) };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  switch (bytes[0]) {
    case kinds.once:
      if (bytes.length < onceHeaderBytes) break;
      return {
        kind: "once",
        session: counter(view, 1),
        sequence: counter(view, 9),
        answered: counter(view, 17),
        command: bytes.subarray(onceHeaderBytes),
      };
    case kinds.open: {
      const limits = decodeLimits(bytes.subarray(9));
      if (limits === undefined) break;
      return { kind: "open", session: counter(view, 1), limits };
    }
    case kinds.openAtIndex:
      return { kind: "open" };
    case kinds.close:
      if (bytes.length < 9) break;
      return { kind: "close", session: counter(view, 1) };
  }
  throw new CommandFormatError(`A log entry of ${bytes.length} bytes and kind ${bytes[0]} is not a command`);
}

function setCounter(view: DataView, at: number, value: number): void {
  view.setFloat64(at, demandCounter(value), true);
}

function counter(view: DataView, at: number): number {
  return demandCounter(view.getFloat64(at, true));
}

function demandCounter(value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) throw new CommandFormatError(`${value} is not a counter`);
  return value;
}
