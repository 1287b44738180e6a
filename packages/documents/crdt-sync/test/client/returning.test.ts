// What a page downloads when it returns after the server has discarded history.
import { createDocument, schema } from "@coterie/crdt";
import test from "ava";
import { is, served } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

const notes = schema.map({ text: schema.text() });

for (const earlier of [0, 3])
  test.serial(`a page that left in epoch ${earlier} gets the history from that epoch on`, async (t) => {
    using world = new Pages();
    await served(world, { content: notes, forgetAfter: 1, idleMs: 4_000 });
    const open = (replica) => world.open(replica, { content: createDocument(notes, { replica }) });
    const passEpoch = async (epoch) => {
      const writer = open(`writer-${epoch}`);
      await world.runFor(50);
      writer.do(({ root }) => root.text.insert(0, "a"));
      await world.runFor(50);
      writer.kill();
      await world.runFor(10_000);
    };
    for (let epoch = 0; epoch < earlier; epoch++) await passEpoch(epoch);
    const page = open("page");
    await world.runFor(50);
    page.setOffline(true);
    page.do(({ root }) => root.text.insert(0, "b"));
    for (const epoch of [earlier, earlier + 1]) await passEpoch(epoch);

    const { content } = page;
    const apply = content.apply.bind(content);
    const received = [];
    content.apply = (update) => {
      received.push(content.epochOf(update));
      return apply(update);
    };
    page.setOffline(false);
    world.online();
    await is(world, page, "isStored");
    t.deepEqual(received, [earlier, earlier + 1, earlier + 2]);
    const next = open("next");
    await world.runFor(50);
    t.is([...next.content.value().text].sort().join(""), `${"a".repeat(earlier + 2)}b`);
  });
