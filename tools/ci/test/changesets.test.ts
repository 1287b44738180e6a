import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { undescribedPackages } from "../changesets.ts";

const empty = "---\n---\n";
const manifest = (name, version) => ({
  [`packages/protocols/${name}/package.json`]: JSON.stringify(
    { name: `@coterie/${name}`, version, type: "module" },
    null,
    2,
  ),
});
const source = (name, text, file = "src/index.ts") => ({ [`packages/protocols/${name}/${file}`]: text });

/** A repository with the released packages `a` and `b`. The content `null` deletes a file. */
function repository(t) {
  const cwd = temporaryFolder(t);
  const identity = [
    "-c",
    "user.name=test",
    "-c",
    "user.email=test@example.com",
    "-c",
    "commit.gpgsign=false",
  ];
  const git = (...args) => execFileSync("git", [...identity, ...args], { cwd, stdio: "pipe" });
  const write = (...changes) => {
    for (const [file, text] of changes.flatMap(Object.entries)) {
      mkdirSync(dirname(join(cwd, file)), { recursive: true });
      if (text === null) rmSync(join(cwd, file));
      else writeFileSync(join(cwd, file), text);
    }
  };
  const commit = (...changes) => {
    write(...changes);
    git("add", ".");
    git("commit", "-m", "Change");
  };
  git("init", "-b", "main");
  commit(manifest("a", "1.0.0"), source("a", "0"), manifest("b", "1.0.0"), source("b", "0"), {
    ".changeset/README.md": "",
  });
  const expect = async (...names) =>
    t.deepEqual(
      await undescribedPackages(cwd),
      names.map((name) => `@coterie/${name}`),
    );
  return { git, write, commit, expect };
}

test("a change to the source needs a changeset that names its package, until the version step", async (t) => {
  const { write, commit, expect } = repository(t);
  commit(source("a", "1", "test/a.test.ts"), source("a", "1", "README.md"));
  await expect();
  write(source("a", "1"));
  await expect("a");
  commit(source("b", "1", "proto/b.proto"));
  await expect("a", "b");
  commit({ ".changeset/fix.md": '---\n"@coterie/a": patch\n---\n\n"@coterie/b": is not named here.\n' });
  await expect("b");
  write(manifest("a", "1.0.1"), { ".changeset/fix.md": null });
  await expect("b");
  commit();
  await expect("b");
  commit(source("a", "2"));
  await expect("a", "b");
});

test("an empty changeset covers earlier changes, also after a version step, but no later ones", async (t) => {
  const { write, commit, expect } = repository(t);
  commit(source("a", "1"));
  write(source("b", "1"), { ".changeset/rename.md": empty });
  await expect();
  commit();
  await expect();
  commit(source("b", "2"));
  await expect("b");
  commit({ ".changeset/rename.md": null });
  await expect("b");
});

test("each merged branch may bring its own empty changeset, which covers no other branch", async (t) => {
  const { git, commit, expect } = repository(t);
  git("switch", "-c", "other");
  commit(source("b", "1"));
  git("switch", "main");
  commit(source("a", "1"), { ".changeset/one.md": empty });
  git("merge", "--no-edit", "other");
  await expect("b");
  git("switch", "other");
  commit({ ".changeset/two.md": "---\n\n---\n" });
  git("switch", "main");
  git("merge", "--no-edit", "other");
  await expect();
});
