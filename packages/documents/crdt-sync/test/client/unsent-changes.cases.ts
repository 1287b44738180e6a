// `isStored` means that the next visitor sees the work, however it has entered the document.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { Pages, Server } from "../support/pages.ts";

const note = schema.map({ body: schema.text(), done: schema.enableWinsFlag() });
const kinds = {
  text: {
    content: "text",
    create: (replica) => createText({ unsafeReplicaId: replica }),
    bodyOf: (text) => text,
  },
  document: {
    content: note,
    create: (replica) => createDocument(note, { unsafeReplicaId: replica }),
    bodyOf: ({ root }) => root.body,
  },
};

for (const [kind, { content, create, bodyOf }] of Object.entries(kinds)) {
  const write = (target, words) => bodyOf(target).insert(bodyOf(target).length, words);
  /** One update of another replica for each word. */
  const drafts = (...words) => {
    const draft = create("draft");
    return words.map((word) => {
      write(draft, word);
      return draft.takeUpdate();
    });
  };
  const open = async (world, replica, options) => {
    const page = world.open(replica, { content: create(replica), ...options });
    await world.runFor(100);
    return { ...page, text: () => String(bodyOf(page.content)) };
  };
  const afterCrash = async (world, server) => {
    server.kill();
    await server.start();
    return (await open(world, "visitor", { server: server.id })).text();
  };

  const ways = {
    apply: (page) => page.do((own) => drafts("a", "b").map((update) => own.apply(update))),
    "apply, followed by an edit": (page) => page.do((own) => [own.apply(drafts("a")[0]), write(own, "b")]),
    "edits, of which the program takes the first": (page) =>
      page.do((own) => [write(own, "a"), own.takeUpdate(), write(own, "b")]),
    "a listener that applies during the server's update"(page, other) {
      const [first, second] = drafts("a", "b");
      page.content.onChange(() => page.content.apply(second));
      other.do((own) => own.apply(first));
    },
    "an update that waits for the server's"(page, other) {
      const [first, second] = drafts("a", "b");
      page.do((own) => own.apply(second));
      other.do((own) => own.apply(first));
    },
  };
  for (const [way, change] of Object.entries(ways))
    test.serial(`a ${kind} is saved and kept after ${way}`, async (t) => {
      using world = new Pages();
      const server = await new Server(world, "s", { content }).start();
      const [page, other] = [
        await open(world, "page", { keep: "k", account: null }),
        await open(world, "other"),
      ];
      change(page, other);
      t.true(await world.until(() => page.text() === "ab" && page.room.status.isStored));
      await world.until(() => page.room.status.isKept);
      t.is(other.text(), "ab");
      for (const one of [page, other]) one.kill();
      t.is(await afterCrash(world, server), "ab");
      world.isOffline = true;
      t.is((await open(world, "offline", { keep: "k", account: null })).text(), "ab");
    });

  test.serial(
    `two pages that share a ${kind} with two servers pass changes on, and then fall silent`,
    async (t) => {
      using world = new Pages();
      await new Server(world, "s", { content }).start();
      const far = await new Server(world, "far", { content }).start();
      const pages = [];
      for (const replica of ["one", "two"]) {
        const near = await open(world, replica);
        pages.push(near, await open(world, replica, { server: "far", content: near.content }));
      }
      (await open(world, "writer")).do((own) => write(own, "a"));
      await world.runFor(100);
      for (const { room } of pages) room.onStatus(() => t.fail());
      await world.runFor(5_000);
      t.true(pages.every(({ room }) => room.status.isStored));
      for (const page of pages) page.kill();
      t.is(await afterCrash(world, far), "a");
    },
  );

  test.serial(`what a reader applies to a ${kind} is saved only once a writer has sent it`, async (t) => {
    using world = new Pages();
    const authorize = async (_, token) => ({ mayWrite: token !== "read", user: "" });
    await new Server(world, "s", { content, authorize }).start();
    const reader = await open(world, "reader", { token: "read" });
    reader.do((own) => own.apply(drafts("a")[0]));
    await world.runFor(5_000);
    t.like(reader.room.status, { isStored: false, isConnected: true, error: undefined });
    (await open(world, "writer")).do((own) => own.apply(drafts("a")[0]));
    t.true(await world.until(() => reader.room.status.isStored));
  });

  const serverWays = {
    applies: (own) => drafts("a", "b").map((update) => own.apply(update)),
    "applies from a listener"(own) {
      const [first, second] = drafts("a", "b");
      own.onChange(() => own.apply(second));
      own.apply(first);
    },
  };
  for (const [way, change] of Object.entries(serverWays))
    test.serial(`a ${kind} is saved if the server's program ${way}`, async (t) => {
      using world = new Pages();
      const server = await new Server(world, "s", { content }).start();
      const page = await open(world, "page");
      await server.do(() => server.documents.use("notes", ({ source }) => change(source.pin())));
      await world.runFor(100);
      t.is(page.text(), "ab");
      page.kill();
      t.is(await afterCrash(world, server), "ab");
    });
}

test.serial(
  "the server warns of a change to content that its program has kept beyond the closing",
  async (t) => {
    using world = new Pages();
    const server = await new Server(world).start();
    const kept = await server.do(() => server.documents.use("notes", ({ source }) => source.pin()));
    await world.runFor(5_000);
    for (const letter of "ab") kept.insert(0, letter);
    t.is(server.warnings.length, 1);
    t.regex(server.warnings[0], /notes .* not stored/);
  },
);
