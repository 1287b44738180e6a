import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { arrangeLatestRelease } from "../changelog.ts";
import { run } from "../command.ts";
import { brokenPromises, publishedPackages, workspace } from "../packages.ts";
import { versionsPage, withRelease } from "../version-table.ts";

test("a patch also releases the packages that need the exact version, and they still need it", async (t) => {
  const cwd = temporaryFolder(t);
  const read = (...path) => JSON.parse(readFileSync(join(...path), "utf8"));
  const manifest = (name, base, version = "0.2.0") => ({ name, version, dependencies: { base } });
  for (const [file, content] of Object.entries({
    "package.json": { name: "root", private: true },
    "pnpm-workspace.yaml": "packages: [packages/*]",
    ".changeset/config.json": { ...read(workspace, ".changeset/config.json"), changelog: false, fixed: [] },
    ".changeset/fix.md": "---\nbase: patch\n---\n\nA fix.\n",
    "packages/base/package.json": manifest("base"),
    "packages/exact/package.json": manifest("exact", "workspace:*"),
    "packages/loose/package.json": manifest("loose", "workspace:^"),
  })) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), typeof content === "string" ? content : JSON.stringify(content));
  }
  await run("changeset", ["version"], { cwd });
  t.deepEqual(read(cwd, "packages/exact/package.json"), manifest("exact", "workspace:*", "0.2.1"));
  t.deepEqual(read(cwd, "packages/loose/package.json"), manifest("loose", "workspace:^"));
});

test("what users must do comes before the other changes, and earlier releases stay as they are", (t) => {
  const changelog = (...blocks) =>
    ["# a", "## 0.2.0", ...blocks, "## 0.1.0", "- Upgrading: [b](../b)\n"].join("\n\n");
  const arranged = (...blocks) => arrangeLatestRelease(changelog(...blocks), "packages/a");
  t.is(
    arranged(
      "### Minor Changes",
      "- Upgrading: Quote `$&`.\n\n  Why.",
      "### Patch Changes",
      "- A fix.\n- Upgrading: Read [this](../docs/b.md#c).",
    ),
    changelog(
      "### Upgrading",
      "- Quote `$&`.\n\n  Why.\n- Read [this](../../docs/b.md#c).",
      "### Fixes and improvements",
      "- A fix.",
    ),
  );
  t.is(arranged("### Patch Changes", "- Upgrading: Wait."), changelog("### Upgrading", "- Wait."));
  t.is(arranged("### Major Changes", "- A new package."), changelog("### First release", "- A new package."));
  t.is(arranged("### Minor Changes", "- A feature."), changelog("### New", "- A feature."));
  t.is(
    arranged("No changes in this release."),
    changelog("This release only updates the dependencies on other Coterie packages."),
  );
});

const released = (...blocks: string[]): string => ["# a", "## 0.2.0", ...blocks, "## 0.1.0\n"].join("\n\n");

test("the fixes of wrong or lost data come before the upgrade steps", (t) => {
  const written = released(
    "### Minor Changes",
    "- Upgrading: Wait.\n- Data safety: One.\n\n  Why.",
    "### Patch Changes",
    "- Data safety: Two.\n- A fix. Data safety: no mark.",
  );
  t.is(
    arrangeLatestRelease(written, "packages/a"),
    released(
      "### Data safety",
      "- One.\n\n  Why.\n- Two.",
      "### Upgrading",
      "- Wait.",
      "### Fixes and improvements",
      "- A fix. Data safety: no mark.",
    ),
  );
});

test("an entry begins in upper case after its mark is removed, unless it begins with code", (t) => {
  for (const mark of ["Data safety", "Upgrading"])
    for (const [before, after] of [
      ["remove `async`.", "Remove `async`."],
      ["[read this](#a).", "[Read this](#a)."],
      ["**wait.**", "**Wait.**"],
      ["`mysql` waits.", "`mysql` waits."],
    ])
      t.is(
        arrangeLatestRelease(released("### Patch Changes", `- ${mark}: ${before}`), "packages/a"),
        released(`### ${mark}`, `- ${after}`),
      );
});

const pageWith = (...rows: string[]): string => `# Versions\n\n${rows.join("\n")}\n\nA note.\n`;

test("a release gets the first column of the versions, once, and earlier releases keep theirs", (t) => {
  const manifests = Object.entries({ coterie: "0.7.0", raft: "0.6.0", added: "0.1.0" }).map(
    ([name, version]) => ({ name, version }),
  );
  const before = pageWith(
    "| Package | 0.6.0 | 0.5.0 |",
    "| ------- | ----- | ----- |",
    "| dropped | 0.1.1 |       |",
    "| raft    | 0.5.0 | 0.4.1 |",
  );
  const after = pageWith(
    "| Package | 0.7.0 | 0.6.0 | 0.5.0 |",
    "| --- | --- | --- | --- |",
    "| added | 0.1.0 |  |  |",
    "| dropped |  | 0.1.1 |  |",
    "| raft | 0.6.0 | 0.5.0 | 0.4.1 |",
  );
  t.is(withRelease(before, manifests), after);
  t.is(withRelease(after, manifests.with(1, { name: "raft", version: "0.6.1" })), after);
  t.throws(() => withRelease("# Versions\n", manifests), { message: /has no table/ });
});

test("the table of versions has the current release", async (t) => {
  const page = readFileSync(join(workspace, versionsPage), "utf8");
  const manifests = (await publishedPackages(workspace)).map(({ manifest }) => manifest);
  t.is(withRelease(page, manifests), page);
});

test("a major changeset breaks a promise, unless its package is at 0.0.0", (t) => {
  const packages = Object.entries({ "@x/old": "1.0.0", "@x/new": "0.0.0", plain: "1.2.0" }).map(
    ([name, version]) => ({ manifest: { name, version } }),
  );
  const broken = (...lines) =>
    brokenPromises(["---", ...lines, "---", "plain: major"].join("\r\n"), packages);
  t.deepEqual(broken('"@x/old": major', "'@x/new': major", 'plain: "major"'), ["@x/old", "plain"]);
  t.deepEqual(broken('"@x/old": minor', '"@x/new": major'), []);
});
