import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { create, list } from "tar";
import { withoutGroups } from "../assemble.ts";
import changelog from "../changelog.ts";
import { contentProblems } from "../contents.ts";
import { finishTarball, withExtracted } from "../finish.ts";
import { rewriteLinks } from "../links.ts";
import { workspace } from "../packages.ts";
import { repositoryUrl } from "../repository.ts";

const repository = { url: "https://example.invalid/o/r", commit: "abc" };
const blob = `${repository.url}/blob/abc`;
const raw = `${repository.url}/raw/abc`;
const page = (path: string) => ({
  directory: "packages/protocols/raft",
  path,
  packed: ["README.md", "docs/a.md", "docs/a.svg"],
});

test("all links and pictures of a README lead to the repository", (t) => {
  for (const [before, after] of [
    ["[`a[0]`](docs/a.md#b)", `[\`a[0]\`](${blob}/packages/protocols/raft/docs/a.md#b)`],
    ['[a](../zab "Zab")', `[a](${blob}/packages/protocols/zab "Zab")`],
    ["[![a](docs/a.svg)](../../../x.md)", `[![a](${raw}/packages/protocols/raft/docs/a.svg)](${blob}/x.md)`],
    ["[a]: docs/a.md", `[a]: ${blob}/packages/protocols/raft/docs/a.md`],
    ['<img alt="a" src="docs/a.svg">', `<img alt="a" src="${raw}/packages/protocols/raft/docs/a.svg">`],
  ] as const)
    t.is(rewriteLinks(before, page("README.md"), repository), after);
});

test("code, anchors and absolute links are not rewritten", (t) => {
  const markdown =
    "[a](#b) [a](https://example.com) `f[0](x)` ``f[`0`](x)``\n\n```ts continued\nf[0](x);\n```\n";
  t.is(rewriteLinks(markdown, page("README.md"), repository), markdown);
});

test("in other pages, only links to files outside the tarball are rewritten", (t) => {
  const inside = "[a](../README.md#b) ![a](a.svg) [a](../docs/)";
  t.is(
    rewriteLinks(`${inside} [a](../test/a.ts)`, page("docs/a.md"), repository),
    `${inside} [a](${blob}/packages/protocols/raft/test/a.ts)`,
  );
});

test("without a repository, links that leave the tarball become text", (t) => {
  t.is(rewriteLinks("[a](docs/a.md) [b](../zab)", page("README.md"), undefined), "[a](docs/a.md) b");
});

test("the repository's address is normalized, and rejected if it is not a web address without credentials", (t) => {
  t.is(repositoryUrl(" https://example.com/o/r.git/"), "https://example.com/o/r");
  t.is(repositoryUrl(""), undefined);
  for (const bad of [
    "o/r",
    "git@example.com:o/r.git",
    "https://u:p@example.com/o/r",
    "https://example.com/o",
  ])
    t.throws(() => repositoryUrl(bad), { message: /COTERIE_REPOSITORY must have the form/ });
});

const manifest = {
  name: "@coterie/raft",
  version: "1.0.0",
  exports: { ".": "./main.js", "./test/*": "./test/support/*.ts" },
};
const raft = { manifest, folder: join(workspace, "packages/protocols/raft") };

async function tarballOf(t: ExecutionContext, files: Record<string, string>): Promise<string> {
  const cwd = temporaryFolder(t);
  for (const [path, text] of Object.entries({ ...files, "package.json": JSON.stringify(manifest) })) {
    const file = join(cwd, "package", path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
    if (path.endsWith(".js")) await chmod(file, 0o755);
  }
  await create({ file: join(cwd, "raft.tgz"), cwd, gzip: true }, ["package"]);
  return join(cwd, "raft.tgz");
}

test("a finished tarball has its license, its repository and working links", async (t) => {
  const tarball = await tarballOf(t, {
    "README.md": "[a](INTERNALS.md)",
    "CHANGELOG.md": "",
    "docs/a.md": "[a](../../zab/README.md) [a](../README.md)",
    "main.js": "",
  });
  t.deepEqual(await contentProblems(tarball, repository, workspace), [
    "LICENSE is missing",
    "README.md: INTERNALS.md is relative, which does not work on npm",
    "docs/a.md: ../../zab/README.md is not in the tarball",
  ]);
  await finishTarball(tarball, raft, { repository });
  t.deepEqual(await contentProblems(tarball, repository, workspace), []);
  const finished = JSON.parse(
    await withExtracted(tarball, (folder) => readFile(join(folder, "package.json"), "utf8")),
  );
  t.deepEqual(finished.exports, { ".": "./main.js" });
  t.like(finished, {
    homepage: `${repository.url}/tree/HEAD/packages/protocols/raft#readme`,
    bugs: { url: `${repository.url}/issues` },
    repository: { url: `git+${repository.url}.git`, directory: "packages/protocols/raft" },
  });
  await list({
    file: tarball,
    onEntry({ type, path, mode = 0 }) {
      t.is(type, "File");
      if (path === "package/main.js" && process.platform !== "win32") t.is(mode & 0o777, 0o755);
    },
  });
});

test("a rewritten link to a missing file is reported", async (t) => {
  const tarball = await tarballOf(t, { "README.md": "![a](../../../none.svg)", "CHANGELOG.md": "" });
  await finishTarball(tarball, raft, { repository });
  t.deepEqual(await contentProblems(tarball, repository, workspace), [
    "README.md: none.svg is not in the repository",
  ]);
});

test("a changeset of several paragraphs becomes one item of the changelog", (t) => {
  t.is(changelog.getReleaseLine({ summary: "One.\n\nTwo.\n" }), "- One.\n\n  Two.");
});

test("in an installation from git, links to packages of other groups lead to the neighbouring folders", (t) => {
  const kept = "[c](../queue) [d](../../../docs/teaching.md) [e](../testing/a.md)";
  t.is(
    withoutGroups(`[a](../../protocols/raft#b) [b](../../../foundation/host/README.md) ${kept}`),
    `[a](../raft#b) [b](../../host/README.md) ${kept}`,
  );
});
