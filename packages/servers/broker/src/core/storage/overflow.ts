import type { Reader } from "../../amqp/reader.ts";
import type { Writer } from "../../amqp/writer.ts";

/** A few hundred messages of a queue, packed and stored outside of memory. */
export interface Segment {
  readonly length: number;
}

/** Stores the middle of long queues, so that only their ends take memory. */
export interface Overflow {
  /** Messages are packed into a segment once they take up this many bytes. */
  readonly segmentBytes: number;
  write(bytes: Uint8Array): Segment;
  read(segment: Segment): Uint8Array;
  /** Adds a reference to a segment. The segment is freed when all its references are released. */
  retain(segment: Segment): void;
  release(segment: Segment): void;
}

/** An overflow store whose segments survive a restart. Checkpoints refer to segments by their location. */
export interface DurableOverflow extends Overflow {
  writeLocation(writer: Writer, segment: Segment): void;
  /** Returns the segment that an earlier process stored at this location. Like a new segment, it has one reference. */
  readLocation(reader: Reader): Segment;
}

export const defaultSegmentBytes = 131_072;
