import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { affectedBy, changedFiles, readProjects } from "../affected.ts";

const projects = [
  { folder: "apps/shop", name: "shop", uses: ["crdt-sync"] },
  { folder: "packages/crdt", name: "crdt", uses: [] },
  { folder: "packages/crdt-sync", name: "crdt-sync", uses: ["crdt"] },
  { folder: "packages/raft", name: "raft", uses: [] },
];
const affected = (...files: string[]): string[] => [...affectedBy(files, projects)];

test("a changed source selects its project, and all projects that depend on it", (t) => {
  t.deepEqual(affected("packages/crdt/src/a.ts"), ["apps/shop", "packages/crdt", "packages/crdt-sync"]);
  t.deepEqual(affected("packages/crdt-sync/src/a.ts"), ["apps/shop", "packages/crdt-sync"]);
  t.deepEqual(affected("packages/crdt/test/a.cases.ts"), ["packages/crdt"]);
  t.deepEqual(affected(".github/workflows/ci.yml"), []);
});

test("a changed page selects only the projects that test the pages", (t) => {
  const selected = affected("packages/crdt/README.md");
  t.deepEqual(selected, ["apps/docs", "tools/doc-examples", "tools/frameworks"]);
  for (const folder of selected) t.true(readProjects().some((project) => project.folder === folder));
});

test("a change to the B+ tree selects only the store, the queues, their users and the facade", (t) => {
  const all = readProjects();
  const selected = affectedBy(["packages/foundation/disk-state/src/key-index.ts"], all);
  const users = affectedBy(["packages/services/store/src/a.ts", "packages/services/queue/src/a.ts"], all);
  t.deepEqual(
    [...selected].filter((folder) => !users.has(folder)),
    ["packages/foundation/disk-state", "packages/foundation/service-kit"],
  );
  const unrelated = /documents\/|editor|notes|browser|typing|coordination|broker|zookeeper/;
  t.deepEqual(
    [...selected].filter((folder) => unrelated.test(folder)),
    [],
  );
});

test("a development dependency selects a package's users only if the package bundles it", (t) => {
  const all = readProjects();
  const selects = (changed, folder) => affectedBy([`${changed}/src/a.ts`], all).has(folder);
  t.true(selects("packages/services/queue", "packages/services/console"));
  t.false(selects("packages/services/queue", "packages/servers/zookeeper"));
  t.true(selects("packages/services/console", "packages/servers/zookeeper"));
  for (const name of ["coterie", "@coterie/client"])
    t.deepEqual(all.find((one) => one.name === name).usesAlone, [], name);
});

test("a shared file or an update of dependencies selects all projects", (t) => {
  for (const file of ["ava.config.js", "tools/test-support/src/properties.ts", "pnpm-lock.yaml"])
    t.is(affected(file).length, projects.length, file);
  t.deepEqual(affected("pnpm-lock.yaml", "packages/raft/package.json"), ["packages/raft"]);
});

test("the changes are those of the branch and of the working tree, but not later ones of main", (t) => {
  const cwd = temporaryFolder(t);
  const settings = ["-c", "user.name=a", "-c", "user.email=a@example.com", "-c", "commit.gpgsign=false"];
  const git = (...args: string[]) => execFileSync("git", [...settings, ...args], { cwd, stdio: "pipe" });
  const commit = (...files: string[]): void => {
    for (const file of files) writeFileSync(join(cwd, file), file);
    git("add", ".");
    git("commit", "-m", "change");
  };
  git("init", "-b", "main");
  commit("same", "edited", "old");
  git("branch", "work");
  commit("later");
  git("checkout", "work");
  commit("committed");
  git("mv", "old", "moved");
  for (const file of ["edited", "new ä"]) writeFileSync(join(cwd, file), "other");
  t.deepEqual(changedFiles(undefined, cwd), ["committed", "edited", "moved", "old", "new ä"]);
  t.false(changedFiles("HEAD", cwd).includes("committed"));
  t.throws(() => changedFiles("unknown", cwd), { message: /unknown/ });
});
