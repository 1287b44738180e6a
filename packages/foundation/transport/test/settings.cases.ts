// Checks options and addresses without a socket.
import {
  createPusher,
  createRpc,
  createStreams,
  createTopics,
  createWorker,
  generateKeys,
  memoryNetwork,
} from "@coterie/transport";
import test from "ava";
import { checkConnectable, zmqSettings } from "../src/options.ts";
import { ManualClock } from "./support/manual-clock.ts";
import { text } from "./support/text.ts";

const settingsOf = (options) => zmqSettings({ id: "a", listen: "tcp://127.0.0.1:*", ...options });

test("the errors for invalid options have different codes", (t) => {
  const numbers = "outboxBytesMax peersMax linksMax heartbeatIntervalMs heartbeatTimeoutMs";
  for (const [code, list] of Object.entries({
    ERR_INVALID_NODE_ID: [{ id: "two words" }],
    ERR_INVALID_ADDRESS: [
      { listen: "http://127.0.0.1:80" },
      { listen: "tcp://127.0.0.1:65536" },
      { listen: `ipc:///${"x".repeat(107)}` },
      { advertise: "tcp://0.0.0.0:1" },
    ],
    ERR_INVALID_OPTION: [
      ...["0.0.0.0", "*", "[::]"].map((host) => ({ listen: `tcp://${host}:*`, insecure: true })),
      ...`${numbers} connectTimeoutMs reconnectMs reconnectMsMax`.split(" ").map((name) => ({ [name]: 0 })),
      { epoch: 1 },
      { highWaterMarkFrames: 128 },
      { lingerMs: -1 },
      { linksMax: 16_385 },
      { sockets: "udp" },
    ],
  }))
    for (const options of list) t.throws(() => settingsOf(options), { code }, JSON.stringify(options));
});

test("security is required wherever other machines can connect", (t) => {
  const security = { ...generateKeys(), peers: new Map() };
  for (const host of ["192.0.2.1", "0.0.0.0", "*", "[::]", "127.0.0.1.example", "localhost.example"]) {
    const options = { listen: `tcp://${host}:7`, advertise: "tcp://127.0.0.1:7" };
    t.throws(() => settingsOf(options), { code: "ERR_INSECURE_ADDRESS" }, host);
    for (const way of [{ security }, { insecure: true }])
      t.notThrows(() => settingsOf({ ...options, ...way }));
  }
  for (const listen of ["tcp://127.1.2.3:65535", "tcp://localhost:*", "tcp://[::1]:7", "ipc:///a"])
    t.notThrows(() => settingsOf({ listen }));
});

test("the address of a peer names one interface and one port", (t) => {
  const hosts = ["127.0.0.1:0", "127.0.0.1:*", "0.0.0.0:1", "[::]:1", "*:1", "x", `${"x".repeat(254)}:1`];
  for (const address of ["nonsense", ...hosts.map((host) => `tcp://${host}`)])
    t.throws(() => checkConnectable(address), { code: "ERR_INVALID_ADDRESS" }, address);
  for (const address of ["tcp://[fe80::1%eth0]:1", "tcp://a-b_c.example:65535", "ipc:///a"])
    t.notThrows(() => checkConnectable(address));
});

test("the limits of a link follow from the options", (t) => {
  const times = { heartbeatTimeoutMs: 700, connectTimeoutMs: 50, heartbeatIntervalMs: 60_000 };
  t.deepEqual(settingsOf({ ...times, outboxBytesMax: 1_001, reconnectMs: 5_000 }).link, {
    window: { bytes: 501, frames: 2_048 },
    connectMs: 50,
    openingMs: 3_050,
    askEveryMs: 10_000,
    silenceMs: 3_100,
    pauseMs: 5_000,
    pauseMsMax: 5_000,
  });
  t.like(settingsOf({ outboxBytesMax: 2 ** 30, lingerMs: 0 }), {
    lingerMs: 0,
    link: { window: { bytes: 2 ** 29 }, askEveryMs: 1_000, pauseMs: 100, pauseMsMax: 2_000 },
  });
});

test("a pattern with an invalid option is refused, and leaves its channel free", async (t) => {
  for (const [names, create] of [
    ["timeoutMs callsMax servingMax answersMax", createRpc],
    ["windowBytes chunkBytes silenceMs outgoingMax", createStreams],
    ["leaseMs", (parts, options) => createTopics(parts, text, options)],
    ["attemptsMax leaseMs queueMax", (parts, options) => createPusher(parts, text, options)],
    ["credit leaseMs", (parts, options) => createWorker(parts, text, [], () => {}, options)],
  ]) {
    const parts = { transport: memoryNetwork().transport("a"), clock: new ManualClock() };
    for (const name of names.split(" "))
      for (const value of [0, Number.NaN])
        t.throws(() => create(parts, { [name]: value }), { code: "ERR_INVALID_OPTION" }, name);
    for (const _ of ["first", "after disposing of the first"]) {
      await using _pattern = create(parts, {});
    }
  }
});
