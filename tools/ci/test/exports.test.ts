import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { exportedNames } from "../exported-names.ts";
import { compare, formatList, parseList } from "../exports.ts";
import { internalImports, violations } from "../internal.ts";

test("exports of every form are listed as values or types", (t) => {
  const folder = temporaryFolder(t);
  for (const [name, text] of Object.entries({
    index: `export * from "other"; export type * from "./class.ts"; export type * as N from "./class.ts";
      export { a as b, type T } from "./unread.ts"; import { U } from "./unread.ts"; export type { U };
      export const Both = 1; export type Both = 1; // export const comment = 1;`,
    other: "export const { c } = {}; export interface I {} export default 1;",
    class: "export class C {}",
  }))
    writeFileSync(join(folder, `${name}.ts`), text);
  const names = exportedNames(join(folder, "index.ts"), new Map([["other", join(folder, "other.ts")]]));
  const all = (kind) =>
    [...names.keys()]
      .filter((name) => names.get(name) === kind)
      .sort()
      .join(" ");
  t.deepEqual([all("value"), all("type")], ["Both b c", "C I N N.C T U"]);
  const surface = new Map([["@coterie/a", names]]);
  t.deepEqual(compare(parseList(formatList(surface)), surface), { added: [], removed: [] });
});

test("additions are told from removals", (t) => {
  const listed = parseList("a\n  Gone (type)\n  Lowered\n  Raised (type)\na/old");
  t.deepEqual(compare(listed, parseList("a\n  Lowered (type)\n  Raised\n  fresh\na/new")), {
    added: ["the value Raised of a", "the value fresh of a", "the entry point a/new"],
    removed: ["the type Gone of a", "the value Lowered of a", "the entry point a/old"],
  });
});

test("an import of /internal needs the exact version, and no protocol needs that of the host", (t) => {
  for (const [group, entry, range, expected] of [
    ["services", "host", "workspace:^", /^$/],
    ["services", "host/internal", "workspace:*", /^$/],
    ["services", "host/internal/more", "workspace:^", /needs "@coterie\/host": "workspace:\*"/],
    ["protocols", "host/internal", "workspace:*", /share one host/],
  ]) {
    const manifest = { name: "@coterie/a", dependencies: { "@coterie/host": range } };
    const imports = () => internalImports(`import "@coterie/${entry}";`);
    t.regex(violations([{ folder: `packages/${group}/a`, manifest }], imports).join(), expected);
  }
});
