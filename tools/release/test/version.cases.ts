import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { arrangeLatestRelease } from "../changelog.ts";
import { run } from "../command.ts";
import { workspace } from "../packages.ts";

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

test("a release begins with what users must do, and earlier releases stay as they are", (t) => {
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
  t.is(arranged("### Minor Changes", "- A feature."), changelog("### New", "- A feature."));
  t.is(
    arranged("No changes in this release."),
    changelog("This release only updates the dependencies on other Coterie packages."),
  );
});
