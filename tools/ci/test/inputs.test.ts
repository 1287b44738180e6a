import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { root } from "../../launch/projects.mjs";
import { outsideInputs } from "../nx/inputs.ts";

function writeFiles(workspace: string, files: Record<string, string>): void {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(workspace, file)), { recursive: true });
    writeFileSync(join(workspace, file), text);
  }
}

test("the inputs of tests include what they reach by relative paths, and what that imports", (t) => {
  const workspace = join(temporaryFolder(t), "workspace");
  const files = {
    "apps/a/test/a.test.ts": `import "./own.ts"; read("../../../docs/a.md", "../../../../big.bin", "../../none", "../../gone.md", "../../[");`,
    "apps/a/test/own.ts": `import "../../b/test/fake.ts"; read(\`../../b/test/data/\${name}\`);`,
    "apps/a/test/long.trial.ts": `import "../../b/test/other.ts";`,
    "apps/b/test/fake.ts": `import "@coterie/c/test/fakes/log";`,
    "apps/b/test/other.ts": "",
    "apps/b/test/data/one.json": "",
    "packages/protocols/c/package.json": `{ "dependencies": { "@coterie/d": "*" } }`,
    "packages/protocols/c/test/support/fakes/log.ts": `import "../clock.ts";`,
    "packages/protocols/c/test/support/clock.ts": "",
    "packages/protocols/c/test/support/unused.ts": "",
    "packages/protocols/d/package.json": "{}",
    "packages/protocols/d/src/index.ts": "",
    "docs/a.md": "",
    "../big.bin": "",
  };
  writeFiles(workspace, files);
  t.deepEqual(outsideInputs(workspace, "apps/a"), [
    { runtime: "git hash-object ../big.bin" },
    "{workspaceRoot}/apps/b/test/data/**/*",
    "{workspaceRoot}/apps/b/test/fake.ts",
    "{workspaceRoot}/apps/gone.md",
    "{workspaceRoot}/apps/none/**/*",
    "{workspaceRoot}/docs/a.md",
    "{workspaceRoot}/packages/protocols/c/package.json",
    "{workspaceRoot}/packages/protocols/c/src/**/*",
    "{workspaceRoot}/packages/protocols/c/test/support/clock.ts",
    "{workspaceRoot}/packages/protocols/c/test/support/fakes/log.ts",
    "{workspaceRoot}/packages/protocols/d/package.json",
    "{workspaceRoot}/packages/protocols/d/src/**/*",
  ]);
});

test("tools/bench has the inputs that its tests reach, also through its sources", (t) => {
  const workspace = temporaryFolder(t);
  writeFiles(workspace, {
    "tools/bench/test/a.test.ts": `import "../src/tested.ts";`,
    "tools/bench/src/tested.ts": `read("../../../docs/a.md");`,
    "tools/bench/src/main.ts": `search("../../..");`,
    "docs/a.md": "",
  });
  t.deepEqual(outsideInputs(workspace, "tools/bench"), ["{workspaceRoot}/docs/a.md"]);
});

const node = (args, env = {}) =>
  execFileSync(process.execPath, args, { cwd: root, encoding: "utf8", env: { ...process.env, ...env } });

test("nx hashes the dependencies, the messages and the borrowed files of a project's tests [slow]", (t) => {
  const show = ["show", "target", "inputs", "@coterie/store:test", "--json"];
  const { files } = JSON.parse(node(["node_modules/nx/dist/bin/nx.js", ...show]));
  for (const file of [
    "pnpm-lock.yaml",
    "packages/foundation/storage/src/index.ts",
    "packages/protocols/raft/proto/raft.proto",
    "packages/protocols/raft/test/support/calm-raft.ts",
    "packages/services/store/test/disk/disk.cases.ts",
  ])
    t.true(files.includes(file), file);
  t.false(files.includes("packages/servers/broker/src/index.ts"));
});

test("a file affects the dependents of its package and the tests that read it, and no other protocol [slow]", (t) => {
  const affected = (file: string): string[] => {
    const show = ["show", "projects", "--affected", `--files=${file}`, "--json"];
    const names: string[] = JSON.parse(node(["node_modules/nx/dist/bin/nx.js", ...show]));
    return ["bench", "clocks", "gossip", "hashing", "raft"].filter((name) =>
      names.includes(`@coterie/${name}`),
    );
  };
  t.deepEqual(affected("packages/protocols/hashing/src/index.ts"), ["gossip", "hashing"]);
  t.deepEqual(affected("docs/operations/outages.md"), ["raft"]);
});

test("a seed and a new program change the machine's hash, and an unrelated variable does not [slow]", (t) => {
  const PATH = temporaryFolder(t);
  const hash = (env) => node(["tools/ci/nx/machine.ts"], { PATH, ...env });
  const first = hash({});
  t.is(hash({ WINDOWID: "7" }), first);
  t.not(hash({ FC_SEED: "-7" }), first);
  writeFileSync(join(PATH, "etcd"), "");
  t.not(hash({}), first);
});
