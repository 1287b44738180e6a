import { temporaryFolder } from "@coterie/test-support";
import type { ExecutionContext } from "ava";

/** A temporary folder, which is removed after the test. */
export async function folderFor(t: ExecutionContext): Promise<string> {
  const folder = temporaryFolder(t);
  return folder;
}
