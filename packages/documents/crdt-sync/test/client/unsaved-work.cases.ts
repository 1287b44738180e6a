// Work that the server lacks when its room or its tab closes.
import { createDocument, schema } from "@coterie/crdt";
import test from "ava";
import { is, kept, served, write } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

const close = ({ room }) => room[Symbol.dispose]();

test.serial("a closed room's work is uploaded, with a copy, a failed copy or none", async (t) => {
  for (const way of ["copy", "full", "none"])
    for (const hasJoined of [false, true]) {
      using world = new Pages();
      const server = await served(world);
      world.isOffline = !hasJoined;
      const page = world.open("page", way === "none" ? {} : kept);
      write(page, "one");
      await world.runFor(100);
      world.isOffline = true;
      world.cut();
      world.browser.isFull = way === "full";
      write(page, " two");
      close(page);
      write(page, " never");
      await world.runFor(100);
      t.is(page.asksToStay(), way !== "copy", way);
      world.online();
      await world.runFor(1_000);
      t.deepEqual([await server.read(), page.asksToStay()], ["one two", false], way);
    }
});

test.serial(
  "a later page uploads a document that it does not open, once the server can store it",
  async (t) => {
    using world = new Pages();
    const board = schema.map({ votes: schema.counter() });
    const first = world.open("first", {
      ...kept,
      name: "board",
      content: createDocument(board, { replica: "a" }),
    });
    for (const votes of [1, 2]) await world.runFor(10).then(() => first.content.root.votes.add(votes));
    await is(world, first, "isKept");
    first.kill();
    let [mayWrite, hasRoom] = [false, false];
    const server = await served(world, {
      content: (name) => (name === "board" ? board : "text"),
      authorize: async () => ({ mayWrite, user: "" }),
      hasRoom: () => hasRoom,
      roomsMax: 1,
    });
    const page = world.open("page", kept);
    const state = async () => {
      await world.runFor(60_000);
      const votes = await server.do(() =>
        server.documents.use("board", ({ content }) => content.value().votes),
      );
      return [votes, (await world.settle(page.client.listKept()))[0].hasUnsent];
    };
    t.deepEqual(await state(), [0, true]);
    mayWrite = true;
    world.cut();
    t.deepEqual(await state(), [0, true]);
    hasRoom = true;
    t.deepEqual(await state(), [3, false]);
    page.close();
    await world.runFor(60_000);
    t.like(world.left, { sockets: 0, listeners: 0 });
  },
);

test.serial("work that the program has deleted is not uploaded", async (t) => {
  for (const options of [kept, {}]) {
    using world = new Pages();
    const page = world.open("page", options);
    write(page, "draft");
    close(page);
    await world.settle(page.client.deleteKept("notes"));
    const server = await served(world);
    await world.runFor(60_000);
    t.deepEqual([await server.read(), page.asksToStay()], ["", false]);
  }
});

test.serial("a tab asks before it closes only while its own work is neither stored nor kept", async (t) => {
  using world = new Pages();
  const [page, keeping] = [world.open("page"), world.open("keeping", { ...kept, name: "other" })];
  const asks = () => [page, keeping].map((one) => one.asksToStay());
  t.deepEqual(asks(), [false, false]);
  for (const one of [page, keeping]) write(one, "work");
  t.deepEqual(asks(), [true, true]);
  await world.runFor(100);
  t.deepEqual(asks(), [true, false]);
  await world.settle(keeping.client.deleteKept());
  t.deepEqual(asks(), [true, false]);
  const server = await served(world);
  await is(world, page, "isStored");
  await server.stop();
  await world.runFor(100);
  t.deepEqual(asks(), [false, false]);
});

test.serial("a stored document that is opened again has no work until it is edited", async (t) => {
  using world = new Pages();
  const server = await served(world, { authorize: async (_, user) => ({ mayWrite: user === "ann", user }) });
  const [writer, reader] = [world.open("ann", { token: "ann" }), world.open("bob")];
  write(writer, "one");
  await world.runFor(1_000);
  for (const page of [writer, reader]) {
    close(page);
    page.setOffline(true);
    page.client.open("notes", page.content)[Symbol.dispose]();
    t.false(page.asksToStay());
  }
  writer.client.open("copy", writer.content)[Symbol.dispose]();
  write(writer, " two");
  writer.client.open("notes", writer.content)[Symbol.dispose]();
  t.true(writer.asksToStay());
  for (const page of [writer, reader]) page.setOffline(false);
  await world.runFor(60_000);
  t.deepEqual([await server.read(), await server.read("copy")], ["one two", "one"]);
  t.deepEqual([writer.asksToStay(), reader.asksToStay()], [false, false]);
});
