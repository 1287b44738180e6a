import test from "ava";
import { isNodeId } from "../src/index.ts";

test("a node id has 1 to 64 characters that every wire, folder and address can carry", (t) => {
  for (const id of ["a", "eu-west.1_b", "x".repeat(64)]) t.true(isNodeId(id), id);
  for (const id of ["", "x".repeat(65), "a b", "a/b", "é", "a\n", 7, null, undefined]) t.false(isNodeId(id));
});
