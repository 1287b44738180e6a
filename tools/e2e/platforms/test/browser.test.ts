import { gzipSync } from "node:zlib";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test from "ava";
import { build } from "esbuild";
import { chromium as launcher } from "playwright-core";
import manifest from "../package.json" with { type: "json" };
import * as inNode from "./scenarios.ts";

/** To check another package, add it to this project's package.json. */
const portable = Object.keys(manifest.devDependencies).filter((name) =>
  /^@coterie\/(?!browser|test-support)/.test(name),
);

/** The bundle has these names wherever its code uses a global of Node.js. Code that checks for one writes `globalThis.Buffer`. */
const marked = Object.fromEntries(
  ["Buffer", "process", "setImmediate", "clearImmediate", "global"].map((name) => [
    name,
    `UNGUARDED_${name}`,
  ]),
);

/** Bundles for browsers, without any alias. */
async function bundle(contents: string, conditions: string[] = [], external: string[] = []): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    minify: true,
    // Some errors take their name from their class, and a digest includes the results of failed calls.
    keepNames: true,
    write: false,
    globalName: "bundle",
    target: "es2022",
    conditions,
    external,
    define: marked,
    logLevel: "silent",
  });
  return outputFiles[0]!.text;
}

for (const [origin, conditions] of Object.entries({ sources: ["@coterie/source"], "published files": [] }))
  test(`the ${origin} of the protocols and the simulator bundle for browsers [slow]`, async (t) => {
    const all = portable.map((name, i) => `export * as p${i} from "${name}";`);
    const code = await bundle(all.join("\n"), conditions);
    // @bufbuild/protobuf has its own check.
    const ours = code.replace(/typeof UNGUARDED_process.{0,100}?BUF_BIGINT_DISABLE/, "");
    t.deepEqual(ours.match(/.{0,60}UNGUARDED_.{0,60}/g), null);
  });

test("Raft, Paxos, the simulator and the checker take less than 230 KB together", async (t) => {
  // A page loads the player only when it asks for a failure's diagram.
  const onDemand = ["*/gen/player.js"];
  const code = await bundle(
    `
    export { createRaft } from "@coterie/raft";
    export { createPaxos } from "@coterie/paxos";
    export { registers, simulate } from "@coterie/simulation";`,
    [],
    onDemand,
  );
  const { length } = gzipSync(code);
  t.true(length < 230_000, `${length} bytes`);
  t.log(`${length} bytes`);
});

needs(
  "Chromium",
  chromium,
  test,
)("Chromium runs simulations exactly as Node.js does [slow]", async (t) => {
  const browser = await launcher.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  await page.addScriptTag({ content: await bundle('export * from "./scenarios.ts";') });

  const runs = await inNode.simulations();
  t.deepEqual(await page.evaluate("bundle.simulations()"), runs);
  t.true(
    runs.every(({ faults, answered }) => faults > 0 && answered > 0),
    JSON.stringify(runs),
  );
  t.deepEqual(await page.evaluate("bundle.foundations()"), await inNode.foundations());

  const guards = await page.evaluate<{ pageTasks: number }>("bundle.guards()");
  t.like(guards, { ambient: "AmbientUseError", pageErrors: 0, failures: ["unhandled"] });
  t.true(guards.pageTasks > 1);

  const errors = await page.evaluate<string[]>("bundle.nodeOnlyErrors()");
  t.deepEqual(
    errors.map((error) => error.split(", but")[0]),
    ["createHost", "createZmqTransport", "fileDisk", "collectionSizes"].map(
      (name) => `COTERIE_NODE_ONLY: ${name} needs Node.js`,
    ),
  );
});
