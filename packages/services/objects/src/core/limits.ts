// The sizes are chosen so that one commit always fits into a transaction of 1 MiB.

export const nameBytesMax = 512;
export const idLengthMax = 128;
export const stateBytesMax: number = 256 * 1024;
/** One item, one broadcast, or the result of a call that changes the object. */
export const valueBytesMax: number = 128 * 1024;
/** The arguments of a call, and the result of a call that changes nothing. */
export const messageBytesMax: number = 4 * 1024 * 1024;
/** The arguments of all calls that one node waits for, in UTF-16 code units. */
export const waitingLengthMax: number = 256 * 1024 * 1024;
/** The items and broadcasts of one call, with their keys. */
export const callBytesMax: number = 320 * 1024;
export const callEntriesMax = 1_000;
/** A commit takes no further calls once it has this many bytes of entries and results. */
export const commitBytes: number = 64 * 1024;
/** The description of an error that a run stores. */
export const errorLengthMax = 8_000;
export const pageMax = 1_000;
/** The latest time that a `Date` can hold. */
export const timeMax = 8.64e15;

/** A worker lists this many methods of each type, with names up to this length. */
export const listedMethodsMax = 256;
export const methodLengthMax = 256;
