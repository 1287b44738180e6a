// Generates the drawings and the table in the documentation: `node --conditions=@coterie/source simulation/draw-docs.ts`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { doubleSpend } from "./double-spend.ts";
import { reversalTable } from "./reversals.ts";

const docs = join(import.meta.dirname, "../docs");

if (import.meta.main) {
  writeFileSync(join(docs, "double-spend.svg"), (await doubleSpend(1)).picture);
  const page = join(docs, "chain.md");
  const place = /(<!-- reversals -->\n\n)[\s\S]*?(\n\n<!-- \/reversals -->)/;
  writeFileSync(page, readFileSync(page, "utf8").replace(place, `$1${reversalTable()}$2`));
}
