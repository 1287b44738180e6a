import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import { packageFolders, publishedManifest, root } from "../../launch/projects.mjs";
import { bundle } from "../main.ts";
import "./client.cases.ts";
import "./command.cases.ts";

const entry = (name: string) => ({ node: `./dist/${name}.bundle.js`, default: `./dist/${name}.js` });

/** Bundles a package with the entries `example` and `example/other`, and the command `src/run/main.ts`. */
async function bundled(t: ExecutionContext, given: Record<string, string>) {
  const folder = temporaryFolder(t);
  const manifest = {
    name: "example",
    type: "module",
    exports: { ".": entry("index"), "./other": entry("other") },
    bin: { example: "./dist/run.main.bundle.js" },
  };
  const empty = { "src/index.ts": "export {}", "src/other.ts": "export {}", "src/run/main.ts": "export {}" };
  for (const [name, text] of Object.entries({
    "package.json": JSON.stringify(manifest),
    ...empty,
    ...given,
  })) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  await bundle(folder);
  const print = async (code: string): Promise<string> => {
    const args = ["--enable-source-maps", "--input-type=module", "--eval", code];
    return (await promisify(execFile)(process.execPath, args, { cwd: folder })).stdout.trim();
  };
  return { folder, print };
}

test("entries share a class, classes keep their names, and stack traces lead to the sources", async (t) => {
  const { print } = await bundled(t, {
    "src/a.ts": "export class Failure extends Error {}",
    "src/b.ts": "export class Failure extends Error {}",
    "src/index.ts": `export { Failure as A } from "./a.ts";\nexport { Failure as B } from "./b.ts";`,
    "src/other.ts": `import * as a from "./a.ts";\nimport * as b from "./b.ts";\n\nexport const make = () => [new a.Failure(), new b.Failure()];`,
  });
  const printed = await print(`import { A, B } from "example"; import { make } from "example/other";
    const [a, b] = make(); console.log(a instanceof A, b instanceof B, A.name, B.name, a.stack)`);
  t.regex(printed, /^true true Failure Failure .*src\/other\.ts:4:/s);
});

test("a function of Node's own modules loads its module at the first call", async (t) => {
  const { print } = await bundled(t, {
    "src/index.ts": `export { crc32 } from "node:zlib"; export { realpath } from "node:fs";`,
  });
  const printed = await print(`import { crc32, realpath } from "example";
    const isLoaded = () => process.moduleLoadList.includes("NativeModule zlib");
    console.log([isLoaded(), crc32("a"), isLoaded(), typeof realpath.native].join(" "))`);
  t.is(printed, "false 3904355907 true function");
});

test("a module finds files next to its own file, and `using` needs no other package", async (t) => {
  const { print } = await bundled(t, {
    "src/deep/place.ts": `export const url = new URL("thread.js", import.meta.url);`,
    "src/index.ts": `import { url } from "./deep/place.ts";
      export function show() { using _ = { [Symbol.dispose]: () => console.log(url.href) }; }`,
  });
  t.regex(await print(`import { show } from "example"; show()`), /\/dist\/deep\/thread\.js$/);
  const other = bundled(t, { "src/index.ts": "export const folder = import.meta.dirname;" });
  await t.throwsAsync(other, { message: /can only use import\.meta\.url/ });
});

test("a command is bundled, old chunks are removed, and the files of tsc stay", async (t) => {
  const { folder, print } = await bundled(t, {
    "src/run/main.ts": "#!/usr/bin/env node\nconsole.log(1 as number);",
    "dist/old-12345678.bundle.js": "",
    "dist/index.js": "",
  });
  t.regex(readFileSync(join(folder, "dist/run.main.bundle.js"), "utf8"), /^#!.*install Node/s);
  t.is(await print(`import "./dist/run.main.bundle.js"`), "1");
  const files = await readdir(join(folder, "dist"));
  t.true(files.includes("index.js"));
  t.false(files.includes("old-12345678.bundle.js"));
});

test("every entry of every package has a bundle, and its build writes it", (t) => {
  for (const folder of packageFolders().values()) {
    const {
      name,
      exports,
      scripts,
      private: isPrivate,
    } = publishedManifest(readFileSync(join(root, folder, "package.json"), "utf8"));
    if (isPrivate || name === "coterie" || name === "@coterie/client") continue;
    t.regex(scripts.build, /tools\/bundle\/main\.ts/, name);
    for (const [path, target] of Object.entries<Record<string, string>>(exports)) {
      if (path === "./package.json") continue;
      t.deepEqual(Object.keys(target).slice(-2), ["node", "default"], `${name} ${path}`);
      t.regex(target.node!, /^\.\/dist\/[\w-]+\.bundle\.js$/, `${name} ${path}`);
    }
  }
});

test("a page gets only the files of tsc that it uses, and no bundle", async (t) => {
  const { folder } = await bundled(t, {
    "package.json": JSON.stringify({ name: "example", sideEffects: false, exports: { ".": entry("index") } }),
    "src/index.ts": `export const small = 1; export const large = Array.from("LARGE", String);`,
    "dist/index.js": `export * from "./small.js"; export * from "./large.js";`,
    "dist/small.js": "export const small = 1;",
    "dist/large.js": `export const large = Array.from("LARGE", String);`,
  });
  const page = async (platform: "browser" | "node"): Promise<string> => {
    const stdin = { contents: `export { small } from "example"`, resolveDir: folder };
    return (await build({ stdin, platform, bundle: true, write: false })).outputFiles[0]!.text;
  };
  t.notRegex(await page("browser"), /LARGE/);
  t.regex(await page("node"), /LARGE/);
});
