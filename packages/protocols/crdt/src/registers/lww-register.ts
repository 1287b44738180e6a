import { describe } from "../arguments.ts";
import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { CorruptBytesError, InvalidArgumentError } from "../errors.ts";
import { boolean, type Codec, checkedCodec, readWith } from "../kernel/codec.ts";
import { reported } from "../kernel/collect.ts";
import type { Lattice } from "../kernel/lattice.ts";
import { normalizeValue } from "../kernel/normalize.ts";
import { checkReplicaId } from "../sequence/replicas.ts";

/** The time and the replica of a write. The write with the later time wins; at equal times, the higher replica id wins. */
export interface Stamp {
  /** An integer from 0 to 2^52 - 2^32 that increases over time, such as milliseconds or microseconds since the epoch. */
  readonly time: number;
  readonly replica: string;
}

export interface Stamped<T> extends Stamp {
  readonly value: T;
}

/** Empty before the first write. */
export interface LWWRegister<T> {
  entry: Stamped<T> | undefined;
}

export interface LWWRegisterType<T> extends Lattice<LWWRegister<T>> {
  /**
   * Writes a value at `time`. If this replica has seen a later time, writes the value right after that time instead, so a
   * replica with a slow clock can still overwrite any value that it has read. Returns the delta. Throws InvalidArgumentError
   * and changes nothing unless `time` is an integer from 0 to 2^52 - 2^32: values with later times could not be overwritten.
   */
  set(state: LWWRegister<T>, replica: string, value: T, time: number): LWWRegister<T>;
  value(state: LWWRegister<T>): T | undefined;
}

/** A last-writer-wins register: of concurrent writes, only one survives (Johnson and Thomas, RFC 677, 1975). */
export function lwwRegister<T>(codec: Codec<T>): LWWRegisterType<T> {
  checkedCodec(codec);
  return {
    name: "lww-register",
    bottom: () => ({ entry: undefined }),
    merge(state, other) {
      if (isNewer(other.entry, state.entry)) state.entry = other.entry;
    },
    delta: (state, known) => ({ entry: isNewer(state.entry, known.entry) ? state.entry : undefined }),
    equals: (a, b) => !isNewer(a.entry, b.entry) && !isNewer(b.entry, a.entry),
    write(writer, { entry }) {
      boolean.write(writer, entry !== undefined);
      if (entry === undefined) return;
      writeStamp(writer, entry);
      codec.write(writer, entry.value);
    },
    read(reader) {
      if (!boolean.read(reader)) return { entry: undefined };
      return { entry: { ...readStamp(reader), value: readWith(codec, reader) } };
    },
    set(state, replica, value, time) {
      const entry = { ...stampAfter(state.entry, replica, time), value: normalizeValue(codec, value) };
      state.entry = entry;
      return reported(state, { entry });
    },
    value: (state) => state.entry?.value,
  };
}

/** The latest time allowed in encodings. */
export const TIME_MAX: number = 2 ** 52;

/** The latest time that callers may pass. It leaves room for 2^32 subsequent writes. */
const GIVEN_TIME_MAX: number = TIME_MAX - 2 ** 32;

export function isNewer(stamp: Stamp | undefined, than: Stamp | undefined): boolean {
  if (stamp === undefined) return false;
  if (than === undefined || stamp.time > than.time) return true;
  return stamp.time === than.time && stamp.replica > than.replica;
}

export function stampAfter(before: Stamp | undefined, replica: string, time: number): Stamp {
  if (!Number.isSafeInteger(time) || time < 0 || time > GIVEN_TIME_MAX)
    throw new InvalidArgumentError(`A time must be an integer from 0 to 2^52 - 2^32, not ${describe(time)}.`);
  checkReplicaId(replica);
  const after = Math.max(time, (before?.time ?? -1) + 1);
  if (after > TIME_MAX)
    throw new InvalidArgumentError(
      "The current value has the latest possible time, so it cannot be overwritten.",
    );
  return { time: after, replica };
}

export function writeStamp(writer: Writer, { time, replica }: Stamp): void {
  writer.uint(time);
  writer.id(replica);
}

export function readStamp(reader: Reader): Stamp {
  const time = reader.uint();
  if (time > TIME_MAX) throw new CorruptBytesError("a time is out of range");
  return { time, replica: reader.id() };
}
