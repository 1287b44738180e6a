import test from "ava";
import { drawHeight } from "../../src/index.ts";
import { validators } from "../support/network.ts";

test("the drawing shows all votes, marks contradicting validators, and escapes text", (t) => {
  const vote = { height: 1, round: 0, since: undefined, signature: new Uint8Array() };
  const svg = drawHeight(validators({ a: 1, b: 1 }), [
    { ...vote, kind: 1, validator: "a", block: "<b>X" },
    { ...vote, kind: 1, validator: "b", block: "" },
    { ...vote, kind: 1, validator: "b", block: "Y" },
  ]);
  t.true(svg.includes("&lt;b&gt;X") && !svg.includes("<b>"));
  t.regex(svg, /fill="#c92a2a" font-weight="bold">b</);
  t.notRegex(svg, /fill="#c92a2a" font-weight="bold">a</);
  t.true(drawHeight(validators({ a: 1 }), []).startsWith("<svg"));
});
