// What a new user tries first: two first examples, a client, and a Node.js that is too old.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@coterie/test-support";
import { packagePath, root } from "../../../launch/projects.mjs";
import { publishedPackages } from "../../../release/packages.ts";
import type { Testbed } from "./testbed.ts";

/** Writes `readme-1.mjs` and `readme-2.mjs`: the first examples of the cluster's README and of the overview. */
export function writeExamples(folder: string): void {
  for (const [index, page] of [
    packagePath("cluster", "README.md"),
    join(root, "docs/start/overview.md"),
  ].entries()) {
    const code = /^```js\b[^\n]*\n(.*?)^```/ms.exec(readFileSync(page, "utf8"))?.[1];
    assert.ok(code, `${page} has no example`);
    writeFileSync(join(folder, `readme-${index + 1}.mjs`), code);
  }
}

export async function jobExample(testbed: Testbed): Promise<void> {
  for (let starts = 0; starts < 2; starts++) {
    const example = testbed.start("programs/readme-1.mjs");
    await example.prints(/^HELLO\s/m);
    await example.succeeds();
  }
}

export async function gossipExample(testbed: Testbed): Promise<void> {
  const example = testbed.start("programs/readme-2.mjs");
  await example.prints(/^a a\s/m);
  await example.succeeds();
}

export async function client(testbed: Testbed): Promise<void> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const token = "5f0c2b7e91d84a36b8e1c47d09a3f652";
  testbed.start("node_modules/coterie/dist/cli/main.js", ["serve"], {
    COTERIE_HTTP: address,
    COTERIE_TOKENS: token,
  });
  for (const name of ["@coterie/client", "@coterie/cluster"]) {
    const script = testbed.start("programs/client.mjs", [name], {
      COTERIE_URL: `http://${address}`,
      COTERIE_TOKEN: token,
    });
    await script.prints(/^done\s/m);
    await script.succeeds();
  }
}

/** For a Node.js that is too old. A command must print nothing but the sentence. */
export async function refusal(testbed: Testbed): Promise<void> {
  const sentence = String.raw`Coterie does not run on Node\.js [\d.]+: install Node\.js 26 or later\.`;
  for (const { manifest } of await publishedPackages(root))
    for (const file of Object.values(manifest.bin ?? {})) {
      const command = testbed.start(join("node_modules", manifest.name, file), ["--help"]);
      await assert.rejects(command.succeeds());
      await command.prints(new RegExp(String.raw`^${sentence}\s*$`));
    }
  for (const name of ["readme-1", "readme-2", "client", "ledger", "simulation"])
    await testbed.start(`programs/${name}.mjs`, ["@coterie/client"]).prints(new RegExp(sentence));
}
