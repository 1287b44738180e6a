// The connection and the local copy of a page, with mocked timers, sockets and storage.
import { mock } from "node:test";
import { createText } from "@coterie/crdt";
import test from "ava";
import { Link } from "../../src/client/link.ts";
import { LocalCopy } from "../../src/client/local-copy.ts";
import { LocalCopyWriter } from "../../src/client/local-copy-writer.ts";
import { serverMessages } from "../../src/wire/messages.ts";
import { Inbox, Outbox } from "../../src/wire/outbox.ts";

const turn = () => new Promise(setImmediate);
const tick = (ms) => mock.timers.tick(ms);

function mockTime(t) {
  mock.timers.enable({ apis: ["setTimeout"] });
  mock.method(Math, "random", () => 1);
  mock.method(globalThis, "fetch", () => Promise.reject(new TypeError("Failed to fetch")));
  t.teardown(() => mock.reset());
}

async function linked(t) {
  mockTime(t);
  const [sockets, events] = [[], []];
  const { WebSocket } = globalThis;
  t.teardown(() => Object.assign(globalThis, { WebSocket }));
  globalThis.WebSocket = class {
    static OPEN = 1;
    readyState = 1;
    bufferedAmount = 0;
    constructor() {
      sockets.push(this);
      events.push("connects");
    }
    send = () => events.push("sends");
    close = () => Object.assign(this, { readyState: 3 });
  };
  const names = ["opened", "closed", "received", "failed"];
  const link = new Link(
    "ws://unused",
    Object.fromEntries(names.map((name) => [name, () => events.push(name)])),
  );
  await turn();
  events.length = 0;
  /** Returns the events during `act`, which gets the latest socket, and the time after it. */
  const during = (act, ms = 0) => {
    act?.(sockets.at(-1));
    tick(ms);
    return events.splice(0).join();
  };
  return { link, sockets, during };
}

function opens(socket) {
  socket.onopen();
  socket.onmessage({ data: serverMessages.encode({ kind: "welcome", version: 1, presenceBytesMax: 1 }) });
}

const ends = (socket) => socket.onclose({ code: 1006 });

test.serial(
  "a link reconnects after growing pauses, and after short ones again once the server has replied",
  async (t) => {
    const { link, during } = await linked(t);
    for (const ms of [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000])
      t.deepEqual([during(ends, ms - 1), link.isUnreachable, during(undefined, 1)], ["", true, "connects"]);
    t.deepEqual([during(opens), link.isOpen, link.isUnreachable], ["opened", true, false]);
    link.resetBackoff();
    t.deepEqual([during(ends, 500), link.isOpen], ["closed,connects", false]);
    t.is(
      during(() => link.send({ kind: "ping" })),
      "",
    );
  },
);

test.serial(
  "a link pings a silent server, gives it up without an answer, and ignores the old socket",
  async (t) => {
    const { link, sockets, during } = await linked(t);
    t.deepEqual([during(opens, 19_999), during(undefined, 1)], ["opened", "sends"]);
    const answers = (socket) => socket.onmessage({ data: serverMessages.encode({ kind: "pong" }) });
    t.deepEqual(
      [during(answers, 20_000), during(undefined, 9_999), during(undefined, 1)],
      ["sends", "", "closed"],
    );
    t.deepEqual(
      [during(undefined, 500), during(opens), during(() => ends(sockets[0])), link.isOpen],
      ["connects", "opened", "", true],
    );
    t.is(
      during((socket) => socket.onmessage({ data: Uint8Array.of(0xff) }), 1_000),
      "closed,connects",
    );
    t.deepEqual(
      sockets.map(({ readyState }) => readyState),
      [3, 3, 1],
    );
  },
);

test.serial("a link that is closed or rejected does not connect again", async (t) => {
  const { link, during } = await linked(t);
  during(opens);
  t.is(
    during((socket) => socket.onclose({ code: 1008 }), 99_000),
    "closed,failed",
  );
  link.close();
  const early = new Link("ws://unused", {});
  early.close();
  const waiting = new Link("ws://unused", {});
  const closing = new Link("ws://unused", {});
  await turn();
  t.is(during(), "connects,connects");
  during(ends);
  closing.close();
  waiting.close();
  t.is(during(undefined, 99_000), "");
});

function writing(t) {
  mockTime(t);
  const writes = [];
  const copy = {
    add: (_, __, isWhole) => new Promise((resolve, reject) => writes.push({ isWhole, resolve, reject })),
  };
  const writer = new LocalCopyWriter(copy, createText(), () => {});
  const end = (how) => writes.shift()[how]() ?? turn();
  const pending = (ms = 0) => tick(ms) ?? writes.map(({ isWhole }) => (isWhole ? "whole" : "update")).join();
  return { writer, end, pending };
}

test.serial(
  "after a failed write, a copy takes no updates until the whole document is tried, at growing intervals",
  async (t) => {
    const { writer, end, pending } = writing(t);
    for (let round = 0; round < 2; round++) {
      writer.add();
      t.deepEqual([pending(), writer.isComplete], ["update", false]);
      for (const ms of [500, 1_000]) {
        await end("reject");
        for (let i = 0; i < 3; i++) writer.add();
        t.deepEqual([pending(ms - 1), pending(1)], ["", "whole"]);
      }
      writer.add();
      await end("resolve");
      t.deepEqual([pending(99_000), writer.isComplete], ["update", false]);
      await end("resolve");
      t.true(writer.isComplete);
    }
  },
);

test.serial(
  "a copy that is lost during a write is written again, and a closed or stopped one is not",
  async (t) => {
    const { writer, end, pending } = writing(t);
    writer.writeAll();
    writer.copyLost();
    await end("resolve");
    t.deepEqual([writer.isComplete, pending(500)], [false, "whole"]);
    await end("reject");
    writer.close();
    t.is(pending(), "whole");
    await end("reject");
    t.is(pending(99_000), "");
    writer.stop();
    for (const name of ["add", "writeAll", "copyLost"]) writer[name]();
    t.is(pending(99_000), "");
  },
);

test("many updates become one", async (t) => {
  const stored = [{ key: 1 }, { key: 2 }];
  let key = stored.length;
  const write = async (_, __, { instead }) => {
    stored.splice(0, stored.length, ...stored.filter((one) => !instead.includes(one.key)), { key: ++key });
    return key;
  };
  const copy = new LocalCopy({ load: async () => stored, write }, "d");
  copy.markApplied({ ...(await copy.load())[0], update: new Uint8Array() });
  for (let i = 0; i < 198; i++) await copy.add(new Uint8Array());
  t.is(stored.length, 200);
  await copy.add(new Uint8Array(), () => new Uint8Array());
  t.deepEqual(
    stored.map(({ key }) => key),
    [2, 202],
    "an update that this tab has not applied stays",
  );
});

test("parts of two messages are never mixed, and a closed outbox keeps nothing", (t) => {
  const [sent, timers] = [[], new Set()];
  const socket = { bufferedBytes: 2 ** 17 - 1, send: (bytes) => sent.push(bytes) };
  const outbox = new Outbox(socket, (_, run) => timers.add(run) && (() => timers.delete(run)));
  for (const length of [70_000, 70_000]) outbox.send(new Uint8Array(length));
  new Outbox(socket, () => {}).send(new Uint8Array(70_001));
  const receive = (order, bytesMax = 70_001) => {
    const inbox = new Inbox(bytesMax);
    return order.map((i) => inbox.receive(sent[i])?.length);
  };
  t.deepEqual(receive([0, 1, 4, 5]), [undefined, 70_000, undefined, 70_001]);
  for (const order of [
    [0, 3],
    [0, 5],
    [0, 0],
  ])
    t.throws(() => receive(order), { message: /part is missing/ });
  t.throws(() => receive([4], 70_000), { message: /70001 bytes/ });
  socket.bufferedBytes++;
  outbox.send(new Uint8Array(70_000));
  t.deepEqual([sent.length, outbox.bytes, timers.size], [6, 2 ** 17 + 70_000, 1]);
  outbox.close();
  t.deepEqual([outbox.bytes, timers.size], [2 ** 17, 0]);
});
