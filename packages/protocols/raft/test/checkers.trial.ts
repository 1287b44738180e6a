// This test judges the specification, and not the product. It starts a compiler.
import { needs } from "@coterie/test-support";
import { search } from "@coterie/test-support/specification";
import { hasSpin } from "@coterie/test-support/spin";
import test from "ava";
import { specification } from "../spec/checks.ts";

const { file, searches } = specification;
const withSpin = needs("spin", hasSpin, test.serial);

withSpin("the specification keeps its promises in every state with one restored folder", (t) => {
  const { isAsExpected, text } = search(file, searches.find(({ name }) => name === "restored")!);
  t.true(isAsExpected, text);
});
