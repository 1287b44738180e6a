import { EventEmitter, getEventListeners } from "node:events";
import { Readable } from "node:stream";
import test from "ava";
import { handleJson } from "../../src/gateway.ts";
import * as wire from "../../src/gen/etcd.ts";
import { Cluster } from "../support/cluster.ts";

const bytes = (text) => Buffer.from(text, "latin1");
const turn = () => new Promise(setImmediate);

/** The connection of a client during a call. */
const connected = () => ({
  isClosed: false,
  onClosed: undefined,
  close() {
    this.isClosed = true;
    this.onClosed?.();
  },
});

const range = {
  ...wire.RangeRequest.decode(new Uint8Array(0)),
  key: bytes("jobs/"),
  rangeEnd: bytes("jobs0"),
};
const keysOf = async ({ call }) =>
  (await call("KV/Range", range, {})).kvs.map(({ key }) => Buffer.from(key).toString());

const requests = {
  "Lock/Lock": (lease) => ({ name: bytes("jobs"), lease: String(lease) }),
  "Election/Campaign": (lease) => ({ name: bytes("jobs"), lease: String(lease), value: bytes("x") }),
};

for (const [path, requestOf] of Object.entries(requests))
  test(`${path}: a client that disconnects at any point is not in the queue, and the next one gets its turn`, async (t) => {
    let interrupted = 0;
    for (const held of [undefined, 7])
      for (const lease of [7, 8])
        for (let place = 0, isOver = false; !isOver; place++) {
          const cluster = new Cluster();
          const server = await cluster.server("a");
          for (const ID of [7, 8, 9]) await server.call("Lease/LeaseGrant", { ID: String(ID), TTL: 60 }, {});
          if (held) await server.call(path, requestOf(held), {}, connected());
          const before = await keysOf(server);
          const client = connected();
          let steps = 0;
          cluster.onStep = () => steps++ === place && client.close();
          let result = "";
          const ending = server.call(path, requestOf(lease), {}, client).then(
            () => (result = "done"),
            (error) => (result = error.message),
          );
          for (let i = 0; i < 5; i++) await turn();
          // The call has ended, or it waits for its turn.
          isOver = !client.isClosed;
          cluster.onStep = () => {};
          if (result === "done" && isOver) break;
          client.close();
          await ending;
          interrupted++;
          const about = `held by ${held}, client with ${lease}, step ${place}`;
          // A lease that is already in the queue stays there.
          t.is(result, held === lease ? "done" : "etcdserver: request canceled", about);
          t.deepEqual(await keysOf(server), before, about);
          const next = server.call(path, requestOf(9), {}, connected());
          if (held) await server.call("Lease/LeaseRevoke", { ID: String(held) }, {});
          await next;
          t.deepEqual(await keysOf(server), ["jobs/9"], about);
        }
    t.true(interrupted > 15, `${interrupted}`);
  });

test("a client gets the lock at whatever point of its waiting the holder releases it", async (t) => {
  for (let place = 0, isOver = false; !isOver; place++) {
    const cluster = new Cluster();
    const server = await cluster.server("a");
    for (const ID of [7, 8]) await server.call("Lease/LeaseGrant", { ID: String(ID), TTL: 60 }, {});
    await server.call("Lock/Lock", requests["Lock/Lock"](7), {}, connected());
    let steps = 0;
    const release = () => server.call("Lock/Unlock", { key: bytes("jobs/7") }, {});
    let releasing = null;
    cluster.onStep = () => {
      if (steps++ === place) releasing = release();
    };
    let isDone = false;
    void server.call("Lock/Lock", requests["Lock/Lock"](8), {}, connected()).then(() => (isDone = true));
    for (let i = 0; i < 5; i++) await turn();
    isOver = releasing === null;
    await (releasing ?? release());
    for (let i = 0; i < 5; i++) await turn();
    t.true(isDone, `${place}`);
    t.deepEqual(await keysOf(server), ["jobs/8"]);
  }
});

test("a client that reads slowly over HTTP/1 does not collect listeners", async (t) => {
  const response = Object.assign(new EventEmitter(), { writeHead() {}, write: () => false, end() {} });
  const requests = { encode: () => ({ finish: () => new Uint8Array(0) }), fromJSON() {} };
  const responses = { decode: () => ({}), toJSON: () => ({}) };
  let written = 0;
  const calls = {
    codecsOf: () => ({ requests, responses, isStream: true }),
    async serve(call) {
      for (; written < 100; written++) await call.write(new Uint8Array(0));
    },
  };
  const request = Object.assign(Readable.from([]), { url: "/v3/watch", method: "POST", headers: {} });
  handleJson(calls, request, response);
  while (written < 100) {
    await turn();
    const count = ["drain", "close"].map((name) => getEventListeners(response, name).length);
    t.true(Math.max(...count) <= 1, `${count}`);
    response.emit("drain");
  }
});
