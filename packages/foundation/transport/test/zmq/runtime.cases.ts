import { checkNode } from "@coterie/node-kit";
import test from "ava";
import { UnsupportedNodeError } from "../../src/index.ts";

test.serial("an unsupported version of Node.js is refused with an explanation", (t) => {
  t.throws(() => checkNode({ node: "24.21.0" }), {
    instanceOf: UnsupportedNodeError,
    message: "Coterie does not run on Node.js 24.21.0: install Node.js 26 or later.",
  });
  t.notThrows(() => checkNode({}), "a browser has no versions");
});
