import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import format, { arrangeLatestRelease } from "../changelog.ts";
import { run } from "../command.ts";
import { workspace } from "../packages.ts";

/** A workspace with these files, after the version step of changesets. */
async function versioned(t, files): Promise<string> {
  const cwd = temporaryFolder(t);
  const root = {
    "package.json": { name: "root", private: true },
    "pnpm-workspace.yaml": "packages: [packages/*]",
  };
  for (const [file, content] of Object.entries({ ...root, ...files })) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), typeof content === "string" ? content : JSON.stringify(content));
  }
  await run("changeset", ["version"], { cwd });
  return cwd;
}

test("a patch also releases the packages that need the exact version, and they still need it", async (t) => {
  const read = (...path) => JSON.parse(readFileSync(join(...path), "utf8"));
  const manifest = (name, base, version = "0.2.0") => ({ name, version, dependencies: { base } });
  const cwd = await versioned(t, {
    ".changeset/config.json": { ...read(workspace, ".changeset/config.json"), changelog: false, fixed: [] },
    ".changeset/fix.md": "---\nbase: patch\n---\n\nA fix.\n",
    "packages/base/package.json": manifest("base"),
    "packages/exact/package.json": manifest("exact", "workspace:*"),
    "packages/loose/package.json": manifest("loose", "workspace:^"),
  });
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
  t.is(arranged("### Major Changes", "- A break."), changelog("### Major changes", "- A break."));
  t.regex(arrangeLatestRelease("# a\n\n## 1.0.0\n\n### Major Changes\n\n- New.\n", "a"), /### First release/);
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

test("a mark also counts at the start of a later paragraph", (t) => {
  const entries = [
    "A break.\n\nUpgrading: wait.\n\nWhy. Upgrading: no mark.\n\nUpgrading: Restart.",
    "Data safety: One.\n\nUpgrading: Check.",
  ].map((summary) => format.getReleaseLine({ summary }));
  t.is(
    arrangeLatestRelease(released("### Major Changes", entries.join("\n")), "packages/a"),
    released(
      "### Data safety",
      "- One.",
      "### Upgrading",
      "- Wait.\n\n  Why. Upgrading: no mark.\n- Restart.\n- Check.",
      "### Major changes",
      "- A break.",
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

test("a major release begins a changelog that has only its title", async (t) => {
  const config = JSON.parse(readFileSync(join(workspace, ".changeset/config.json"), "utf8"));
  const cwd = await versioned(t, {
    ".changeset/config.json": {
      ...config,
      changelog: join(workspace, "tools/release/changelog.ts"),
      fixed: [],
    },
    ".changeset/break.md": "---\na: major\n---\n\nUpgrading: Rename it.\n",
    "packages/a/package.json": { name: "a", version: "1.2.0" },
    "packages/a/CHANGELOG.md": "# a\n",
  });
  const written = readFileSync(join(cwd, "packages/a/CHANGELOG.md"), "utf8");
  t.is(
    arrangeLatestRelease(written, "packages/a").trim(),
    "# a\n\n## 2.0.0\n\n### Upgrading\n\n- Rename it.",
  );
});
