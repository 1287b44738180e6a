import { execFile } from "node:child_process";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";

async function fullCollections(credit: "with" | "without"): Promise<number> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "collections-"));
  const program = join(import.meta.dirname, "../support/count-collections.ts");
  const args = ["--conditions=@coterie/source", program, folder.path, credit];
  return Number((await promisify(execFile)(process.execPath, args)).stdout);
}

test("the host's credit makes full garbage collections rarer under large commands [slow]", async (t) => {
  const [few, many] = [await fullCollections("with"), await fullCollections("without")];
  t.true(few <= 10 && few < many, `${few} collections with the credit, ${many} without`);
});
