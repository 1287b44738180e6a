import type { Socket } from "node:net";
import type { Carrier } from "@coterie/service-kit/internal/remote";
import { after } from "./timers.ts";

/** How long the last frames may take to leave. */
const closeMs = 2_000;
const lengthBytes = 4;

/** Frames on a socket, each after its length. A frame of more than `bytesMax` ends the connection. */
export function socketCarrier(socket: Socket, bytesMax: number): Carrier {
  let isClosed = false;
  let chunks: Buffer[] = [];
  let size = 0;
  /** The chunks are joined only once they can contain a frame. */
  let needed = lengthBytes;
  const read = (chunk: Buffer, deliver: (frame: Uint8Array) => void): void => {
    chunks.push(chunk);
    size += chunk.length;
    if (size < needed) return;
    let rest = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    for (;;) {
      needed = lengthBytes + (rest.length < lengthBytes ? 0 : rest.readUInt32BE(0));
      if (needed > lengthBytes + bytesMax) return void socket.destroy();
      if (rest.length < needed || isClosed) break;
      deliver(rest.subarray(lengthBytes, needed));
      rest = rest.subarray(needed);
    }
    [chunks, size] = [rest.length === 0 ? [] : [rest], rest.length];
  };
  return {
    listen(listener) {
      const closed = (): unknown =>
        isClosed || listener.closed("the node's process has closed the connection");
      if (socket.closed) return queueMicrotask(closed);
      socket.on("data", (chunk: Buffer) => isClosed || read(chunk, (frame) => listener.frame(frame)));
      socket.once("close", closed).resume();
    },
    send(frame) {
      if (!socket.writable) return;
      const bytes = Buffer.allocUnsafe(lengthBytes + frame.length);
      bytes.writeUInt32BE(frame.length);
      bytes.set(frame, lengthBytes);
      socket.write(bytes);
    },
    get bufferedBytes() {
      return socket.writableLength;
    },
    pause: (isPaused) => void (isPaused ? socket.pause() : socket.resume()),
    close() {
      isClosed = true;
      socket.resume().end();
      socket.once(
        "close",
        after(closeMs, () => socket.destroy()),
      );
    },
  };
}
