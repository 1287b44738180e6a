import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { doubleSpend, payer, rival, shop } from "../simulation/double-spend.ts";
import { drawChain, HeaderChain, regtest } from "../src/index.ts";
import { headerAfter } from "./support/mined.ts";

test("a coin spent on both sides of a partition is confirmed on both, but spent once after healing, and the drawing shows both branches", async (t) => {
  const { world, payments, picture } = await doubleSpend(1);
  for (const { confirmations } of payments) t.true(confirmations >= 2);
  const winner = payments.find(({ id }) => world.node("n1")!.confirmations(id) > 0)!;
  for (const id of world.ids) {
    const node = world.node(id)!;
    const left = payments.filter((payment) => node.confirmations(payment.id) > 0);
    t.deepEqual(left, [winner], id);
    t.is(node.balance(shop.owner) + node.balance(rival.owner), 50, id);
    t.is(node.metrics().pending, 0, `${id} has removed the losing payment`);
    t.is(node.balance(payer.owner) % 50, 0);
  }
  // The drawing in the documentation comes from the same function, but perhaps from a different world.
  const shown = readFileSync(join(import.meta.dirname, "../docs/double-spend.svg"), "utf8");
  for (const one of [picture, shown])
    for (const part of ["pays the shop", "pays another", 'class="lost"', ", lost<"])
      t.true(one.includes(part), part);
});

test("labels are escaped, and only the end of a long chain is drawn", (t) => {
  const chain = new HeaderChain(regtest);
  for (let i = 0; i < 40; i++) chain.add(headerAfter(chain.best), Date.now());
  const picture = drawChain(chain, { label: () => "<script>&", heights: 5, title: '"' });
  t.false(picture.includes("<script>"));
  t.is(picture.split("&lt;script&gt;&amp;").length - 1, 5);
  t.regex(picture, />40</);
  t.notRegex(picture, />35</);
});
