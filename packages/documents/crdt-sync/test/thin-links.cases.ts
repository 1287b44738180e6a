// Long messages on slow connections, and what happens while they travel.
import { createText } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { is, served, write } from "./page-steps.ts";
import { Pages } from "./pages.ts";
import { thinLink } from "./thin-links.ts";

const HOUR_MS = 3_600_000;

/** A text that compresses badly. */
function noise(length) {
  const random = seededRandom("noise");
  return Buffer.from(Array.from({ length }, () => 33 + (random.uint32() % 90))).toString();
}
const paste = noise(200_000);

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
  const [bob, text] = [world.open("bob"), createText({ replica: "ann" })];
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
