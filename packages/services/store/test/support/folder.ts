import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExecutionContext } from "ava";

/** A temporary folder, which is removed after the test. */
export async function folderFor(t: ExecutionContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "store-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
