import test from "ava";
import { Catalog } from "../error-codes.ts";
import { render, unknownCodes } from "../error-page.ts";
import { anchorsOf } from "../links.ts";
import "./error-classes.cases.ts";

const comment = (happened: string): string =>
  `/**\n * It failed.\n * - May have happened: ${happened}\n * - What to do: Try\n *   again.\n */\n`;
const errorClass = (field: string, base = "Error"): string =>
  `export class FullError extends ${base} {\n  readonly code = "SHOP_FULL";\n  ${field}\n}\n`;
const catalogOf = (text: string): Catalog => new Catalog([{ package: "shop", path: "errors.ts", text }]);
const problemsOf = (text: string): string => catalogOf(text).problems.join();

test("a described class becomes an entry with its code as the heading", (t) => {
  const { codes, problems } = catalogOf(comment("no") + errorClass("readonly mayCommit = false;"));
  t.deepEqual(problems, []);
  t.regex(render(codes), /### `SHOP_FULL`\n\n`FullError`: It failed\. \*\*No effect\.\*\* Try again\.\n/);
});

test("codes with the same description share a section, and each can be linked to", (t) => {
  const [main] = catalogOf(comment("no") + errorClass("")).codes;
  const page = render([main!, { ...main!, package: "stall", code: "STALL_FULL" }]);
  t.deepEqual([...anchorsOf(page)], ["coterieshop", "shop_full", "stall_full"]);
  t.is(page.match(/^### /gm)?.length, 1);
  t.true(page.includes("`STALL_FULL`"));
});

test("a code without a complete description is reported", (t) => {
  for (const text of ["", "/** It failed. */\n", comment("perhaps")])
    t.regex(problemsOf(text + errorClass("")), /FullError needs/);
  t.regex(problemsOf('export type ShopCode = "full";\nuse("full");'), /full needs/);
  t.regex(problemsOf('Object.assign(new Error(), { code: "SHOP_SHUT" });'), /SHOP_SHUT is not described/);
  t.regex(
    problemsOf(`export type ShopCode =\n${comment("no")}  | "full";`),
    /full is described, but never used/,
  );
});

test("a description must agree with a constant mayCommit, also an inherited one", (t) => {
  t.regex(problemsOf(comment("no") + errorClass("readonly mayCommit = true;")), /always true/);
  t.regex(
    problemsOf(comment("no") + errorClass("constructor() { super(text, { mayCommit: true }); }")),
    /always true/,
  );
  const base = "class ShopError extends Error {\n  readonly mayCommit = false;\n}\n";
  t.regex(problemsOf(base + comment("yes") + errorClass("", "ShopError")), /always false/);
  t.regex(problemsOf(comment("check `mayCommit`") + errorClass("")), /no such property/);
});

test("a document may name codes and other names of the source, but no invented code", (t) => {
  const { codes } = catalogOf(comment("no") + errorClass(""));
  const text = "`SHOP_FULL`, `SHOP_EMPTY`, `SHOP_PORT` and `NODE_ENV`";
  t.deepEqual(unknownCodes(text, codes, new Set(["SHOP_PORT"])), ["SHOP_EMPTY"]);
});
