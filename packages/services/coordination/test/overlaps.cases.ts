// Changes that arrive while a node waits for an answer, and answers of more than one page.

import { deepEqual, equal, ok } from "node:assert/strict";
import { TimeoutError } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { idle, ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { coordinationMachine } from "../src/core/machine.ts";
import { passBarrier } from "../src/node/barrier.ts";
import { Caches } from "../src/node/caches.ts";
import { clientRequests, codecs } from "../src/node/clients/client-requests.ts";
import { LocalLongPoll } from "../src/node/clients/long-poll.ts";
import { FileTree } from "../src/node/files.ts";
import { ServiceNames } from "../src/node/names.ts";

test("a cache returns nothing older than the revision that it has confirmed, however late answers arrive", async (t) => {
  const situations = new Situations("an answer is outdated when it arrives", "a read needs no answer");
  await forEachSeed(40, async ({ between, pick }) => {
    const written = { "/a": 0, "/b": 0 };
    const answers = [];
    const files = {
      read(path) {
        const file = { content: Uint8Array.of(written[path]) };
        return new Promise((resolve) => answers.push(() => resolve(file)));
      },
    };
    const log = { propose: async () => ({}), barrier: async () => {}, read: async () => 0 };
    const caches = new Caches(log, 1_000, { session: 1, isAlive: true }, () => 1);
    const cache = caches.open("/", files);
    await idle();
    ok(cache.isCurrent);
    const stale = [];
    const steps = {
      write: () => (written[pick(["/a", "/b"])] = ++caches.revision),
      answer: () => answers.splice(between(0, Math.max(0, answers.length - 1)), 1)[0]?.(),
      read() {
        const path = pick(["/a", "/b"]);
        const [least, asked] = [written[path], answers.length];
        void cache.read(path).then(({ content }) => {
          if (content[0] < least) stale.push(path);
          situations.reach("an answer is outdated when it arrives", content[0] < written[path]);
          // The caller owns its bytes.
          content[0] = 0;
        });
        situations.reach("a read needs no answer", answers.length === asked);
      },
    };
    for (let step = 0; step < 60; step++) {
      steps[pick(["write", "answer", "answer", "read", "read"])]();
      await idle();
    }
    deepEqual(stale, []);
  });
  t.deepEqual(situations.missed, []);
});

test("a cache is current only once it has caught up in a session that lives, and until it is closed", async (t) => {
  for (const meanwhile of ["nothing", "closed", "another session", "lapsed"]) {
    const gate = Promise.withResolvers();
    const log = { propose: async () => ({}), barrier: () => gate.promise, read: async () => 7 };
    const sessions = { session: 1, isAlive: true, renewNow() {} };
    const caches = new Caches(log, 1_000, sessions, () => 1);
    const asked = [];
    const ask = async (_, { consistency = "linearizable" }) => asked.push(consistency) && null;
    const cache = caches.open("/", { read: ask, list: ask });
    await idle();
    t.false(cache.isCurrent);
    if (meanwhile === "closed") cache[Symbol.dispose]();
    if (meanwhile === "another session") sessions.session = 2;
    if (meanwhile === "lapsed") sessions.isAlive = false;
    gate.resolve();
    await idle();
    await Promise.all([cache.read("/a"), cache.list("/")]);
    t.deepEqual(asked, Array(2).fill(meanwhile === "nothing" ? "stale" : "linearizable"), meanwhile);
    t.is(caches.seen, meanwhile === "closed" ? undefined : 7);
  }
});

/** The files of a member that applies commands at once. `onRead` runs after a query has its answer. */
function member() {
  const [machine, clock] = [
    coordinationMachine({
      granted() {},
      changed() {},
      awaited() {},
      applied: (state) => longPoll.observer.applied(state),
    }),
    new ManualClock(),
  ];
  let index = 0;
  const log = {
    async propose(command) {
      return machine.apply(command, { index: ++index, time: 0 });
    },
    async read(query) {
      const answer = machine.query(query);
      await parts.onRead(query);
      return answer;
    },
  };
  const longPoll = new LocalLongPoll(log, clock);
  const parts = { log, clock, longPoll, timeoutMs: 1_000, onRead() {} };
  return Object.assign(parts, { files: new FileTree(parts) });
}

const writeMany = (files, folder, count) =>
  Promise.all(Array.from({ length: count }, (_, i) => files.write(`${folder}/n${i}`, `${i}`)));

for (const count of [999, 1_000, 1_001, 2_001])
  test(`${count} servers of a service are all found, and all seen by a watch`, async (t) => {
    const { files } = member();
    const changes = files.watch("/services/web");
    await writeMany(files, "/services/web", count);
    await files.write("/other", "");
    await files.remove("/services/web/n0");
    const seen = [];
    for await (const { path, type } of changes) if (seen.push(path) && type === "removed") break;
    const paths = Array.from({ length: count }, (_, i) => `/services/web/n${i}`);
    t.is(seen.join(), ["/services/web", ...paths, paths[0]].join());
    const found = await new ServiceNames("n0", files).find("web");
    t.is(found.size, count - 1);
    t.true([...found].every(([id, address]) => id === `n${address}`));
  });

test("a barrier for more nodes than a page holds opens for the last node, and not before", async (t) => {
  const { files } = member();
  await writeMany(files, "/barriers/start", 1_000);
  // This member has no session for ephemeral files.
  const [write, read] = [files.write.bind(files), files.read.bind(files)];
  files.read = async (...args) => ({ ...(await read(...args)), isEphemeral: true });
  // A node that writes its file again and again must not block the test.
  let writes = 0;
  files.write = (path, content, options) =>
    ++writes > 9 ? new Promise(() => {}) : write(path, content, { ...options, ephemeral: false });
  const passed = [];
  for (const id of ["y", "z"]) {
    t.deepEqual(passed, []);
    void passBarrier(files, id, "start", 1_002).then(() => passed.push(id));
    await idle();
  }
  t.deepEqual(passed.toSorted(), ["y", "z"]);
});

test("a watch of a service learns of a change that arrives during any of its reads", async (t) => {
  for (const change of ["write", "remove"])
    for (let at = 1; at <= 5; at++) {
      const node = member();
      const { files } = node;
      await writeMany(files, "/services/web", 2);
      let [reads, latest] = [0];
      const act = () =>
        change === "write" ? files.write("/services/web/n1", "new") : files.remove("/services/web/n1");
      node.onRead = () => ++reads === at && act();
      void (async () => {
        for await (const servers of new ServiceNames("n0", files).watch("web"))
          latest = [...servers.values()];
      })();
      await idle();
      t.true(reads >= at);
      t.deepEqual(latest, change === "write" ? ["0", "new"] : ["0"], `${change} at ${at}`);
    }
});

test("a member answers a client's poll at its first change, or in time, and skips the changes of others", async (t) => {
  const { log, clock, longPoll, files } = member();
  const clientHandler = clientRequests(log, clock, longPoll);
  const answers = [];
  const poll = (after, timeoutMs) => {
    const request = { query: { type: "changes", path: "/mine", after }, isFresh: false, waits: true };
    void clientHandler.ask(codecs.query.encode(request), "n4", { timeoutMs }).then((bytes) => {
      const { changes, upTo } = codecs.answer.decode(bytes);
      answers.push([clock.now(), changes.length, upTo]);
    });
  };
  poll(0, 100);
  poll(0, 10_000);
  await clock.pass(50);
  const other = await files.write("/other", "");
  await clock.pass(250);
  poll(other.revision, 10_000);
  await clock.pass(10);
  const mine = await files.write("/mine", "");
  await clock.pass(1_000);
  t.deepEqual(answers, [
    [100, 0, other.revision],
    [250, 0, other.revision],
    [310, 1, mine.revision],
  ]);
});

test("after any failed writes and lost sessions, a service has the address that its node was last told", async (t) => {
  const situations = new Situations("a change of the address fails", "a removal fails", "a session is lost");
  await forEachSeed(60, async ({ pick, isLikely }) => {
    let [stored, told, registration] = [];
    const set = async (address) => {
      const fails = isLikely(0.4);
      if (!fails || isLikely(0.5)) stored = address;
      await idle();
      if (fails) throw new TimeoutError("lost", { mayCommit: true });
    };
    const names = new ServiceNames("n1", {
      write: (_, address) => set(address),
      remove: () => set(undefined),
    });
    const steps = {
      register: (address) =>
        names.register("web", address).then(
          (made) => ([told, registration] = [address, made]),
          () => situations.reach("a change of the address fails", told !== undefined),
        ),
      async dispose() {
        await registration?.[Symbol.asyncDispose]().catch(() => situations.reach("a removal fails"));
        [told, registration] = [];
      },
      expire() {
        situations.reach("a session is lost", told !== undefined);
        stored = undefined;
        names.onExpired();
      },
    };
    for (let step = 0; step < 4; step++)
      await steps[pick(["register", ...Object.keys(steps)])](`address ${step}`);
    for (let i = 0; i < 20; i++) await idle();
    equal(stored, told);
  });
  t.deepEqual(situations.missed, []);
});

test("changes of other files neither wake a watch nor leave it behind", async (t) => {
  const parts = member();
  const { files, log } = parts;
  await files.write("/quiet/a", "");
  const changes = files.watch("/quiet")[Symbol.asyncIterator]();
  const first = changes.next();
  await idle();
  let reads = 0;
  parts.onRead = () => void reads++;
  const write = (path) => log.propose({ type: "write", path, content: "", session: null });
  for (let i = 0; i < 2 * limits.changesMax; i++) await write("/quieter");
  t.is(reads, 0);
  t.true((await log.read({ type: "changes", path: "/none", after: 0 })).forgotten > 2);
  await Promise.all(["/quiet/b", "/quieter", "/quiet/c"].map(write));
  t.deepEqual([(await first).value.path, (await changes.next()).value.path], ["/quiet/b", "/quiet/c"]);
});
