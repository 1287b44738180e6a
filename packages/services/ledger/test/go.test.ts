// An independent verifier: the packages with which Go verifies its checksum database. On Debian, install golang-go and
// golang-golang-x-mod-dev.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createLedger } from "../src/index.ts";

const sources = "/usr/share/gocode";
const hasGo =
  existsSync(join(sources, "src/golang.org/x/mod/sumdb/tlog")) && spawnSync("go", ["version"]).status === 0;

needs(
  "Go",
  hasGo,
  test,
)("Go's sumdb accepts receipts, checkpoints and tiles (needs golang-golang-x-mod-dev) [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const receipts: { Entry: string; Text: string }[] = [];
  const entryOf = (i: number): string => `entry ${i} größer`;
  let verifier: string;
  {
    await using ledger = await createLedger(folder, { name: "example.com/audit" });
    verifier = ledger.verifier;
    for (const to of [1, 255, 256, 257, 1_000, 66_000]) {
      await ledger.appendAll(Array.from({ length: to - ledger.size }, (_, i) => entryOf(ledger.size + i)));
      for (const index of [0, to >> 1, to - 1])
        receipts.push({
          Entry: Buffer.from(entryOf(index)).toString("base64"),
          Text: await ledger.receipt(index),
        });
    }
  }
  const program = join(folder, "verifier");
  const env = {
    ...process.env,
    GO111MODULE: "off",
    GOPATH: sources,
    GOCACHE: join(tmpdir(), "coterie-go-cache"),
  };
  const source = join(import.meta.dirname, "programs/verifier/main.go");
  const built = spawnSync("go", ["build", "-o", program, source], { encoding: "utf8", env });
  t.is(built.status, 0, built.stderr);
  const verify = (given: typeof receipts) =>
    spawnSync(program, [verifier, join(folder, "public")], {
      input: JSON.stringify(given),
      encoding: "utf8",
    });
  const { stdout, stderr } = verify(receipts);
  t.is(stdout, `ok ${receipts.length}\n`, stderr);
  t.not(verify([{ ...receipts[0]!, Entry: "AAAA" }]).status, 0, "a different entry is rejected");
});
