import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { brokenLinks, unknownNames } from "../links.ts";

test("a link must lead to a file, and its anchor to a heading outside of code blocks", async (t) => {
  const folder = temporaryFolder(t);
  await mkdir(join(folder, "other"));
  await writeFile(
    join(folder, "other/README.md"),
    "# `put()`, twice\n\n## Keys\n\n## Keys\n\n```sh\n# comment\n```\n",
  );
  const good = ["other", "other#put-twice", "other/README.md#keys-1", "#top", "https://example.org/#x"];
  const bad = ["missing.md", "other#keys-2", "other#comment", "#bottom"];
  await writeFile(join(folder, "a.md"), `# Top\n\n${[...good, ...bad].map((to) => `[a](${to})`).join("\n")}`);
  t.deepEqual(
    brokenLinks(join(folder, "a.md")).map((fault) => fault.split(/[ :]/)[0]),
    bad,
  );
});

test("a command must not fetch a package with the name of one of our programs", async (t) => {
  const page = join(temporaryFolder(t), "page.md");
  for (const runner of ["npx", "npx --yes", "pnpm dlx", "bunx", "npm exec --"]) {
    await writeFile(page, `${runner} coterie-server status`);
    t.is(unknownNames(page).length, 1);
    await writeFile(page, `${runner} @coterie/server status; ${runner} coterie status`);
    t.deepEqual(unknownNames(page), []);
  }
});
