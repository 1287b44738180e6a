import { BusyError } from "@coterie/node-kit";

/** The gateway begins no more calls while this many bytes of calls run, or of results wait for the client. */
export const pauseBytes: number = 32 * 1024 * 1024;
/** The memory that the arguments of a client's polls may take. */
export const pollBytesMax: number = 64 * 1024 * 1024;
/** The same for urgent calls, in addition. */
export const expressBytesMax: number = 256 * 1024;
/** While more than this waits to begin, the client is told to send only urgent calls. */
export const holdBytes: number = 512 * 1024;

export function tooMany(): Error {
  return new BusyError("This client has too many calls or watches at once. Wait for some of them to end.");
}
