import type { DiskFile } from "@coterie/ports";

/** For each real file: waits for the end of the event loop's turn. Other files may run in virtual time, and must not wait for it. */
export const realFiles: WeakMap<DiskFile, () => Promise<void>> = new WeakMap();
