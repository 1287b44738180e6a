// Whole sessions of pages, a browser and a server that fail at any time.
import { deepStrictEqual as equal } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import test from "ava";
import { Pages, Server } from "./support/pages.ts";

const wordsOf = (text) => text.split(" ").filter(Boolean);

const faults = [
  "kill",
  "close",
  "cut",
  "offline",
  "restart",
  "crash",
  "disk full",
  "browser full",
  "browser cleared",
];

function drawSteps(seed) {
  const random = seededRandom(seed);
  const pick = (values) => values[Math.floor(random.float() * values.length)];
  return Array.from({ length: 25 }, () => ({
    who: pick([0, 1, 2, 3]),
    what: random.float() < 0.4 ? "write" : pick(faults),
    afterMs: pick([0, 0, 1, 3, 6, 40, 700, 5_000]),
  }));
}

/** Runs a session; throws if something is lost, doubled or left behind. */
async function run(steps) {
  using world = new Pages();
  const server = await new Server(world).start();
  let [opened, written] = [0, 0];
  /** Words that a page has reported as stored, or that are still in an open page. */
  const safe = new Set();
  const open = (who) => ({
    ...world.open(`page ${opened++}`, who < 2 ? {} : { keep: "app", account: null }),
    words: [],
  });
  const pages = [0, 1, 2, 3].map(open);
  const end = (who, how) => {
    const page = pages[who];
    const { isStored, isKept } = page.room.status;
    page[how]();
    if (isStored || isKept) for (const word of page.words) safe.add(word);
    pages[who] = open(who);
  };
  for (const { who, what, afterMs } of steps) {
    const page = pages[who];
    if (what === "write")
      page.do((text) => {
        page.words.push(`${written}`);
        text.insert(text.length, `${written++} `);
      });
    else if (what === "kill" || what === "close") end(who, what);
    else if (what === "cut") world.cut();
    else if (what === "offline") {
      world.isOffline = !world.isOffline;
      if (world.isOffline) world.cut();
    } else if (what === "restart" && server.process) {
      await server.stop();
      await server.start();
    } else if (what === "crash") {
      server.kill();
      await world.runFor(afterMs);
      await server.start();
    } else if (what === "disk full") server.isFull = !server.isFull;
    else if (what === "browser full") world.browser.isFull = !world.browser.isFull;
    else if (what === "browser cleared") world.browser.clear();
    await world.runFor(afterMs);
    if (server.process === undefined) await server.start();
  }
  world.isOffline = false;
  server.isFull = false;
  world.browser.isFull = false;
  for (const { words } of pages) for (const word of words) safe.add(word);
  const areSettled = () =>
    pages.every(({ room, content }) => {
      const { isStored, isConnected } = room.status;
      return isStored && isConnected && content.toString() === pages[0].content.toString();
    }) && pages[2].room.status.isKept;
  const isSettled = await world.until(areSettled);
  equal(isSettled, true, JSON.stringify(pages.map(({ room, content }) => [room.status, `${content}`])));
  const words = wordsOf(`${pages[0].content}`);
  equal(new Set(words).size, words.length);
  equal(
    [...safe].filter((word) => !words.includes(word)),
    [],
  );
  for (const page of pages) page.close();
  await server.stop();
  await server.start();
  equal(await server.read(), `${pages[0].content}`);
  await world.runFor(60_000);
  equal([server.documents.count, server.connections.size], [0, 0]);
  equal(world.left, { sockets: 0, listeners: 0, timers: 0 });
}

test.serial("pages converge and lose nothing that they reported as stored, whatever fails", async (t) => {
  for (let seed = 0; seed < depth(5); seed++) {
    const steps = drawSteps(`${process.env.FC_SEED ?? ""} ${seed}`);
    await run(steps).catch((cause) => {
      throw new Error(
        `${cause.stack}\nseed ${seed}: ${steps.map(({ who, what, afterMs }) => `${who} ${what} ${afterMs}`)}`,
        { cause },
      );
    });
  }
  t.pass();
});
