import { readFileSync } from "node:fs";
import { readJson, type Tree } from "@nx/devkit";
import { createTreeWithEmptyWorkspace } from "@nx/devkit/testing";
import test from "ava";
import appGenerator from "../src/app/generator.ts";

const menu = "apps/docs/src/menu.ts";
const all = ["clocks", "crdt", "gossip", "hashing", "shards", "commit", "raft", "paxos"];

function workspace(): Tree {
  const tree = createTreeWithEmptyWorkspace();
  tree.write("tsconfig.json", JSON.stringify({ references: [{ path: "./packages/protocols/raft" }] }));
  tree.write(menu, readFileSync(new URL("../../../apps/docs/src/menu.ts", import.meta.url)));
  return tree;
}

async function generate(...protocols: string[]): Promise<Tree> {
  const tree = workspace();
  await appGenerator(tree, { name: "my-app", protocols });
  return tree;
}

test("an app has the named protocols and the transport, and depends on exactly what it imports", async (t) => {
  for (const named of [
    all,
    ["transport"],
    ["commit", "shards"],
    ["raft", "gossip", "raft"],
    ...all.map((one) => [one]),
  ]) {
    const tree = await generate(...named);
    const protocols = [...new Set(["transport", ...named])];
    const common = ["admin", "adopt", "examples", "node", "routes", "settings", "stack", "start"];
    const files = [...protocols, ...common].map((name) => `${name}.ts`);
    t.deepEqual(tree.children("apps/my-app/src").sort(), files.sort());
    const read = (file: string): string => tree.read(`apps/my-app/${file}`, "utf8")!;
    const sources = files.map((file) => read(`src/${file}`)).join();
    const imported = [...new Set(sources.match(/(?<=from ")@coterie\/[\w-]+/g))].sort();
    t.deepEqual(Object.keys(readJson(tree, "apps/my-app/package.json").dependencies), imported);
    t.is(readJson(tree, "apps/my-app/tsconfig.json").references.length, imported.length);
    const tested = new Set(read("test/stack.test.ts").match(/(?<=^test\(")\w+/gm));
    t.deepEqual([...tested].sort(), protocols.sort());
    for (const { path, content } of tree.listChanges()) t.notRegex(`${path} ${content}`, /<%|__|\/undefined/);
  }
});

test("an app's ring follows gossip's members, if the app has gossip", async (t) => {
  const ringOf = async (...named: string[]) =>
    (await generate(...named)).read("apps/my-app/src/hashing.ts", "utf8")!;
  t.regex(await ringOf("hashing", "gossip"), /members\.follow\(ring\)/);
  t.regex(await ringOf("hashing"), /new HashRing\(roster\.members\(\)\)/);
});

test("an app with shards transfers between them, if it has commit", async (t) => {
  const sourceOf = async (file: string, ...named: string[]) =>
    (await generate(...named)).read(`apps/my-app/src/${file}.ts`, "utf8")!;
  t.regex(await sourceOf("commit", "commit", "shards"), /commitAll\(/);
  t.notRegex(await sourceOf("commit", "commit"), /ledger/);
  t.regex(await sourceOf("routes", "commit", "shards"), /POST \/transfer/);
  t.notRegex(await sourceOf("routes", "shards"), /transfer/);
});

test("the root tsconfig.json and the site's menu list an app, and git ignores its data", async (t) => {
  const tree = await generate("raft");
  t.deepEqual(readJson(tree, "tsconfig.json").references[0], { path: "./apps/my-app" });
  t.regex(tree.read(menu, "utf8")!, /"@apps",\s*"cluster [^"]* my-app"/);
  t.is(tree.read("apps/my-app/.gitignore", "utf8"), "/data/\n");
});

test("an app with a bad name or bad protocols is rejected, and nothing is written", async (t) => {
  const tree = workspace();
  tree.write("apps/cluster/package.json", JSON.stringify({ name: "@coterie/demo" }));
  tree.write("packages/protocols/raft/package.json", "{}");
  tree.write("tools/bench/package.json", "{}");
  const before = tree.listChanges();
  const refuses = (name: string, protocols: string[], message: RegExp) =>
    t.throwsAsync(appGenerator(tree, { name, protocols }), { message });
  for (const name of ["Shop", "my_app", "", "../shop"]) await refuses(name, ["raft"], /not a valid app name/);
  for (const name of ["cluster", "demo", "raft", "bench"]) await refuses(name, ["raft"], /exists already/);
  for (const name of ["test", "dist"]) await refuses(name, ["raft"], /skip folders named/);
  await refuses("new", [], /name the protocols.*choose from transport, clocks/);
  for (const unknown of ["zab", "Raft", "", "constructor"])
    await refuses("new", ["raft", unknown], new RegExp(`no template for "${unknown}": choose from`));
  t.deepEqual(tree.listChanges(), before);
});
