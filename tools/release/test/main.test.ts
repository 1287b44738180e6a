import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { metadataProblems } from "../metadata.ts";
import "./finish.cases.ts";
import "./version.cases.ts";
import { changesClient, closure, type Package, publishedPackages, workspace } from "../packages.ts";

const packages = (needs: Record<string, readonly string[]>): Package[] =>
  Object.entries(needs).map(([name, dependencies]) => ({
    folder: `packages/${name}`,
    manifest: { name, version: "1.0.0", dependencies: Object.fromEntries(dependencies.map((d) => [d, "*"])) },
  }));

test("the closure includes indirect dependencies, but no packages from outside", (t) => {
  const all = packages({ raft: ["host", "zeromq"], host: ["transport"], transport: [], crdt: [] });
  t.deepEqual(closure("raft", all), ["host", "transport"]);
  t.deepEqual(closure("crdt", all), []);
});

test("cyclic dependencies are handled, and a package is not in its own closure", (t) => {
  t.deepEqual(closure("a", packages({ a: ["b"], b: ["a"] })), ["b"]);
});

test("a change of a package that the client contains also releases the client", (t) => {
  const all = packages({ "@coterie/cluster": ["@coterie/tasks"], "@coterie/tasks": [], "@coterie/etcd": [] });
  const changeset = (name) => `---\n"${name}": patch\n---\n\nSee "@coterie/tasks": it has more.\n`;
  t.true(changesClient([changeset("@coterie/etcd"), changeset("@coterie/tasks")], all));
  t.false(changesClient([changeset("@coterie/etcd")], all));
});

test("every published package is found, and has the name of its folder", async (t) => {
  const found = await publishedPackages(workspace);
  t.true(found.some((p) => p.manifest.name === "@coterie/raft"));
  for (const { manifest, folder } of found)
    t.true(folder.endsWith(`/${manifest.name.replace("@coterie/", "")}`));
});

test("every published package has complete metadata and its own description", async (t) => {
  const manifests = (await publishedPackages(workspace)).map((p) => p.manifest);
  t.deepEqual(manifests.flatMap(metadataProblems), []);
  t.is(new Set(manifests.map((manifest) => manifest.description)).size, manifests.length);
});

test("missing metadata and a hard-coded repository are reported", (t) => {
  const manifest = {
    name: "a",
    version: "1.0.0",
    files: ["README.md", "LICENSE"],
    homepage: "https://example.com",
  };
  const problems = metadataProblems(manifest).join("\n");
  for (const word of ["description", "keywords", "license", "docs", "CHANGELOG.md", "access", "homepage"])
    t.true(problems.includes(word), word);
  t.false(problems.includes("README.md"));
});

test("each changelog begins with its package's version, or has no release yet, and the root has the version of coterie", async (t) => {
  const root = JSON.parse(await readFile(join(workspace, "package.json"), "utf8"));
  for (const { manifest, folder } of await publishedPackages(workspace)) {
    if (manifest.name === "coterie") t.is(root.version, manifest.version);
    if (manifest.version === "0.0.0") continue;
    const changelog = await readFile(join(folder, "CHANGELOG.md"), "utf8");
    t.true([undefined, manifest.version].includes(/^## (.*)/m.exec(changelog)?.[1]), manifest.name);
  }
});

test("the package generator writes complete metadata", async (t) => {
  const template = await readFile(
    join(workspace, "tools/plugin/src/package/files/package.json__tmpl__"),
    "utf8",
  );
  const filled = template.replace(/<%-.*%>/, '"A protocol of the Coterie family"');
  t.deepEqual(metadataProblems(JSON.parse(filled)), []);
});

// Yarn's Plug'n'Play only provides a peer if every package in between declares it.
test("every package declares the required peers of its dependencies, and coterie the optional ones too", async (t) => {
  const manifests = (await publishedPackages(workspace)).map((p) => p.manifest);
  for (const { name, dependencies = {}, peerDependencies } of manifests)
    for (const below of manifests.filter((manifest) => manifest.name in dependencies))
      for (const peer of Object.keys(below.peerDependencies ?? {}))
        if (name === "coterie" || !below.peerDependenciesMeta?.[peer])
          t.true(
            peer in { ...dependencies, ...peerDependencies },
            `${name} must declare ${peer} for ${below.name}`,
          );
});
