import { readdirSync, readFileSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import test from "ava";
import { blocksOf } from "../../doc-examples/src/blocks.ts";

for (const page of ["diskless-hosts.md", "nestjs.md", "nextjs.md", "pm2.md"])
  test(`${page} shows all files of its project`, (t) => {
    const folder = join(import.meta.dirname, "../projects", basename(page, ".md"));
    const files = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [
        relative(folder, path).replaceAll(sep, "/"),
        readFileSync(path, "utf8").replaceAll("\r", ""),
      ]);
    const shown = blocksOf(`docs/guides/${page}`).flatMap(({ file, code }) => (file ? [[file, code]] : []));
    t.deepEqual(Object.fromEntries(shown), Object.fromEntries(files));
  });
