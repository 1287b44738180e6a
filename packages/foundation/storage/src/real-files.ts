import type { DiskFile } from "@coterie/ports";

/** Files whose syncs take turns of the real event loop. Other files may run in virtual time, and must not wait for that loop. */
export const realFiles: WeakSet<DiskFile> = new WeakSet();
