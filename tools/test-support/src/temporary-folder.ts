import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Creates an empty folder, and removes it when the test ends. AVA first runs the teardowns that the test adds later. */
export function temporaryFolder(t: { teardown(remove: () => Promise<void>): void }): string {
  const folder = mkdtempSync(join(tmpdir(), "coterie-test-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
