// Long messages on slow connections, and what happens while they travel.
import { createText } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { requestIn } from "../../../src/client/requests.ts";
import { is, served, write } from "../../support/page-steps.ts";
import { Pages } from "../../support/pages.ts";
import { thinLink } from "../../support/thin-links.ts";

const HOUR_MS = 3_600_000;

/** A text that compresses badly. */
function noise(length) {
  const random = seededRandom("noise");
  return Buffer.from(Array.from({ length }, () => 33 + (random.uint32() % 90))).toString();
}
const paste = noise(200_000);

/** Tokens that expire after 30 seconds. */
function expiring(world) {
  const authorize = async (_, token) => {
    const expiresInMs = Number(token) - world.now;
    return expiresInMs > 0 ? { mayWrite: true, user: "ann", expiresInMs } : undefined;
  };
  return { authorize, token: () => String(world.now + 30_000) };
}

async function onThinLink(world, { token, link, ...options } = {}) {
  const server = await served(world, options);
  const sockets = thinLink(world, server, link);
  const page = world.open("ann", { server: "thin", token });
  await is(world, page, "isStored");
  return { server, sockets, page };
}

const stored = (world, page) => world.until(() => page.room.status.isStored, HOUR_MS);
const full = { bytesPerMs: 1_000, hiddenBytes: 0 };

for (const [what, close] of [
  ["its room", (page) => page.room[Symbol.dispose]()],
  ["its connection", (page) => page.close()],
])
  test.serial(`a paste arrives although the page closes ${what} at once`, async (t) => {
    using world = new Pages();
    const { server, page } = await onThinLink(world, { link: full });
    write(page, paste);
    close(page);
    await world.runFor(1_000);
    t.is((await server.read()).length, paste.length);
  });

test.serial("typing waits for a paste in its own room, so that others need not join again", async (t) => {
  using world = new Pages();
  let joins = 0;
  const authorize = async () => ++joins && { mayWrite: true, user: "" };
  const { server, page } = await onThinLink(world, { authorize, link: { ...full, bytesPerMs: 40 } });
  const [bob, text] = [world.open("bob"), createText({ unsafeReplicaId: "ann" })];
  const other = page.client.open("other", text);
  await world.runFor(100);
  write(page, paste);
  await world.runFor(1);
  write(page, "!");
  text.insert(0, "short");
  await world.until(() => other.status.isStored);
  t.is(await server.read(), "", "another room overtakes the paste");
  await stored(world, page);
  await world.runFor(1_000);
  t.deepEqual([bob.content.length, joins], [paste.length + 1, 3]);
});

for (const hasExpiry of [false, true]) {
  const how = hasExpiry ? "although it outlasts its token" : "at 1 kB/s";

  test.serial(`an upload is sent once ${how}`, async (t) => {
    using world = new Pages();
    const { server, sockets, page } = await onThinLink(world, hasExpiry ? expiring(world) : {});
    write(page, paste);
    t.true(await stored(world, page));
    await world.runFor(60_000);
    t.deepEqual([(await server.read()).length, sockets.length], [paste.length, 1]);
    t.true(sockets[0].up.carriedBytes < 1.1 * paste.length);
    t.is(page.room.status.error, undefined);
  });

  test.serial(`a download is sent once ${how}`, async (t) => {
    using world = new Pages();
    const { token, ...options } = hasExpiry ? expiring(world) : {};
    const server = await served(world, options);
    await server.do(() => server.documents.use("notes", ({ content }) => content.insert(0, paste)));
    const sockets = thinLink(world, server);
    const page = world.open("ann", { server: "thin", token });
    t.true(await world.until(() => page.content.length > 0, HOUR_MS));
    await world.runFor(60_000);
    t.deepEqual([sockets.length, page.room.status.error], [1, undefined]);
    t.true(sockets[0].down.carriedBytes < 1.1 * paste.length);
  });

  test.serial(`a long request and its long reply are sent once ${how}`, async (t) => {
    using world = new Pages();
    const handlers = { echo: async ({ body }) => body };
    const { sockets, page } = await onThinLink(world, { handlers, ...(hasExpiry && expiring(world)) });
    const reply = requestIn(page.room, "echo", Buffer.from(paste), { mayRepeat: true });
    const { length } = await world.settle(reply, HOUR_MS);
    await world.runFor(60_000);
    t.deepEqual([length, sockets.length], [paste.length, 1]);
    for (const wire of ["up", "down"]) t.true(sockets[0][wire].carriedBytes < 1.1 * paste.length, wire);
  });
}

test.serial("an upload that outlasts its token is dropped if the next token may not write", async (t) => {
  for (const next of [undefined, { mayWrite: false, user: "ann" }, { mayWrite: true, user: "bob" }]) {
    using world = new Pages();
    const grants = [{ mayWrite: true, user: "ann", expiresInMs: 1_000 }];
    const authorize = async () => grants.shift() ?? next;
    const { server, page } = await onThinLink(world, { authorize, link: { bytesPerMs: 100 } });
    write(page, paste);
    await world.runFor(2_500);
    t.is(await server.read(), "");
  }
});

test.serial("a request that has failed does not run when its user is granted access again", async (t) => {
  using world = new Pages();
  const writer = { mayWrite: true, user: "ann" };
  const [grants, calls] = [[{ ...writer, expiresInMs: 200 }, undefined, writer], []];
  const handlers = { act: async ({ body }) => calls.push(body.length) && new Uint8Array() };
  const authorize = async () => grants.shift();
  const { page } = await onThinLink(world, { authorize, handlers, link: { bytesPerMs: 100 } });
  const act = (bytes) => world.settle(requestIn(page.room, "act", new Uint8Array(bytes)));
  await t.throwsAsync(act(50_000), { code: "forbidden" });
  page.room.retry();
  await act(1);
  t.deepEqual(calls, [1]);
});

test.serial("a page gets changes although others move their carets faster than it reads", async (t) => {
  using world = new Pages();
  const { sockets, page } = await onThinLink(world, { outboxBytesMax: 2_000, link: { hiddenBytes: 0 } });
  const bob = world.open("bob");
  await is(world, bob, "isConnected");
  for (let step = 0; step < 300; step++) {
    bob.room.others.set({ step, name: "b".repeat(900) });
    if (step % 100 === 0) write(bob, "x");
    await world.runFor(20);
  }
  t.true(sockets[0].down.bufferedBytes < 150_000);
  t.true(
    await world.until(
      () => page.content.length === 3 && page.room.others.states.get("bob").step === 299,
      150_000,
    ),
  );
});

test.serial("a page is not replaced by the late join of its own lost connection", async (t) => {
  using world = new Pages();
  const { server, sockets, page } = await onThinLink(world);
  const text = createText({ unsafeReplicaId: "ann" });
  write(page, paste.slice(0, 10_000));
  await world.runFor(1);
  const room = page.client.open("other", text);
  await world.runFor(1);
  page.room[Symbol.dispose]();
  sockets[0].onclose({ code: 1006 });
  await world.runFor(20_000);
  text.insert(0, "words");
  await world.runFor(1_000);
  t.deepEqual([room.status.error, await server.read("other")], [undefined, "words"]);
  world.open("ann", { name: "other" });
  await world.runFor(1_000);
  t.is(room.status.error?.code, "replaced");
});
