import { readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { format } from "node:util";
import test from "ava";

const folder = join(import.meta.dirname, "../examples");

/** The expected output of each example. */
const says = {
  "call.ts": /^\[ 84, 42, 21 \]\nDIVIDE_BY_ZERO\nAbortError\nERR_\w*TIMEOUT\w*\n$/,
  "group.ts": /^\[(\s*\{ from: 'r[12]', response: [01] \},?){2}\s*\]\n$/,
  "pipeline.ts": /^\{ quick: \d+, slow: \d+ \}\n$/,
  "publish.ts": /^temperature\/oslo -3\ntemperature\/rome 17\n/,
  "reference.ts": /^step 1\nstep 2\nstep 3\n\{ steps: 3 \}\n$/,
  "stream.ts": /^33554432 bytes, \d+ MiB resident\n$/,
};

for (const file of readdirSync(folder).filter((name) => name !== "python")) {
  test.serial(`the example ${file} prints the expected output`, async (t) => {
    const { log } = console;
    const { argv } = process;
    let said = "";
    console.log = (...values) => {
      said += `${format(...values)}\n`;
    };
    process.argv = [process.execPath, join(folder, file), String(2 ** 25)];
    try {
      await import(pathToFileURL(join(folder, file)).href);
    } finally {
      console.log = log;
      process.argv = argv;
    }
    t.regex(said, says[file]);
  });
}
