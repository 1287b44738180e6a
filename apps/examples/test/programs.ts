import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import type { ExecutionContext } from "ava";

export const source = join(import.meta.dirname, "../src");

/** The arguments and the working directory of an example, where it keeps its data. */
export async function programOf(t: ExecutionContext, name: string) {
  const cwd = temporaryFolder(t);
  // A slow disk is no failure of the example.
  const options = ["--conditions=@coterie/source", "--disable-warning=CoterieSlowDiskWarning"];
  return { cwd, args: [...options, join(source, `${name}.ts`)] };
}
