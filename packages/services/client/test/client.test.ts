// These tests run the built package, as a user's script does.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";
import * as source from "../src/index.ts";

async function print(code, variables = {}) {
  const env = { PATH: process.env.PATH, ...variables };
  const options = { cwd: join(import.meta.dirname, ".."), env, timeout: 60_000 };
  const args = ["--no-experimental-require-module", "--input-type=module", "--eval", code];
  return (await promisify(execFile)(process.execPath, args, options)).stdout.trim();
}

test("import and require give the same exports as the source", async (t) => {
  const printed =
    await print(`import * as imported from "@coterie/client"; import { createRequire } from "node:module";
    const required = createRequire(import.meta.url)("@coterie/client");
    console.log(Object.keys(required).filter((name) => imported[name] === required[name]).sort().join())`);
  t.is(printed, Object.keys(source).sort().join());
});

test("connect never starts a node, and says what is missing", async (t) => {
  const refused = (options, message) =>
    t.throwsAsync(source.connect(options), { code: "CLUSTER_OPTION", message });
  t.is(source.openCluster, source.connect);
  await refused({ url: "" }, /Set COTERIE_URL/);
  await refused({ url: [] }, /Set COTERIE_URL/);
  await refused("http://127.0.0.1:1", /takes an object/);
  await refused({ inMemory: true }, /cannot run a node/);
});
