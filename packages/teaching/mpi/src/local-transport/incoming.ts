import { connect, type Socket } from "node:net";
import type { Frame } from "../gen/mpi.ts";
import { RecordReader } from "./records.ts";
import { remainderPath, takeRemainder } from "./remainder.ts";
import { SharedMemory, slotsMax } from "./shared-memory.ts";

export interface Place {
  readonly socket: string;
  readonly memory?: string | undefined;
}

/** Length of a reader's first message, which has its rank and whether it can read the shared memory. */
export const greetingBytes = 3;
const readBytes = 1 << 16;

export interface IncomingParts {
  readonly reader: number;
  readonly arrived: (frame: Frame) => void;
  /** Called whenever data arrives, even if the frame is incomplete. */
  readonly active: () => void;
  /** Called when this process has emptied a slot of the other process. */
  readonly emptied: () => void;
  /** Called when the other process has emptied slots of this process. */
  readonly released: (slots: number) => void;
  /** Called after the last frame. */
  readonly ended: () => void;
}

/**
 * Reads the frames of another process. Destroy the socket to stop. The greeting is the only write to this socket: a write
 * after the other process has ended fails with EPIPE, and Node then discards the unread frames.
 */
export function readFrom({ socket: path, memory: memoryPath }: Place, parts: IncomingParts): Socket {
  const { reader, arrived, active, emptied, released, ended } = parts;
  const memory = memoryPath === undefined ? undefined : SharedMemory.open(memoryPath);
  let slot = 0;
  let received = 0;
  const records = new RecordReader({
    arrived,
    released,
    readShared(into) {
      memory!.read(reader, slot, into);
      slot = (slot + 1) % slotsMax;
      emptied();
    },
  });
  const callback = (length: number, bytes: Uint8Array): boolean => {
    received += length;
    records.feed(bytes.subarray(0, length) as Buffer);
    active();
    return true;
  };
  const socket = connect({ path, onread: { buffer: Buffer.allocUnsafeSlow(readBytes), callback } });
  socket.write(Uint8Array.of(reader & 0xff, reader >> 8, memory ? 1 : 0));
  socket.on("close", () => {
    const remainder = takeRemainder(remainderPath(path, reader), received);
    if (remainder) records.feed(remainder);
    memory?.[Symbol.dispose]();
    ended();
  });
  return socket;
}
