// The parts of both socket implementations that need no socket of the system.
import { EventEmitter } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { LinkKind } from "../../src/gen/link.ts";
import { LibzmqConnection } from "../../src/libzmq/connection.ts";
import { generateKeys } from "../../src/security/keys.ts";
import { linkFrame } from "../../src/wire/link-frame.ts";
import { curveClient, curveServer, permanentKeys } from "../../src/zmtp/curve.ts";
import { endpointOf } from "../../src/zmtp/endpoint.ts";
import { command, commandBody } from "../../src/zmtp/frames.ts";
import { metadataOf, nullMechanism } from "../../src/zmtp/handshake.ts";
import { Session } from "../../src/zmtp/session.ts";

const [clientKeys, serverKeys] = [0, 1].map(() => permanentKeys(generateKeys()));
const [ofDealer, ofRouter] = [metadataOf("DEALER", "route"), metadataOf("ROUTER")];
const mechanisms = {
  NULL: () => [nullMechanism(ofDealer), nullMechanism(ofRouter)],
  CURVE: (isAdmitted = true) => [
    curveClient(clientKeys, serverKeys.publicKey, ofDealer),
    curveServer([serverKeys], ofRouter, () => isAdmitted),
  ],
};

/** Two sessions, whose bytes travel in chunks of this size through one buffer that is overwritten each time. */
function sessions(pair, chunkBytes) {
  const ends = ["DEALER", "ROUTER"].map((type, i) => {
    const socket = Object.assign(new EventEmitter(), { written: [], corks: 0, writableLength: 0 });
    Object.assign(socket, {
      write: (bytes) => socket.written.push(bytes),
      cork: () => socket.corks++,
      uncork: () => socket.corks--,
      destroy: () => Object.assign(socket, { destroyed: true }),
    });
    const events = [];
    const session = new Session(
      socket,
      pair[i],
      { type, messageBytesMax: 3_000, partsMax: 3 },
      {
        ready: (route) => events.push(`ready ${route}`),
        message: (frame, rest) => events.push([frame, ...rest]),
        ended: (error) => events.push(`ended ${error?.message ?? ""}`),
      },
    );
    return { socket, session, events };
  });
  const buffer = Buffer.alloc(chunkBytes);
  const travel = () => {
    while (ends.some(({ socket }) => socket.written.length > 0))
      for (const [i, { socket }] of ends.entries()) {
        const bytes = Buffer.concat(socket.written.splice(0));
        for (let at = 0; at < bytes.length; at += chunkBytes) {
          ends[1 - i].session.receive(buffer, bytes.copy(buffer, 0, at));
          buffer.fill(0xff);
        }
      }
  };
  travel();
  return { dealer: ends[0], router: ends[1], travel };
}

for (const [name, pair] of Object.entries(mechanisms)) {
  test(`${name}: messages up to the limits arrive whole, however the bytes are split`, (t) => {
    const shapes = [[0], [3_000], [1_000, 1_000, 1_000], [255, 256], [2_048], [2_049, 0], [1, 2_999], [5]];
    const messages = shapes.map((sizes) => sizes.map((size, i) => Buffer.alloc(size, `${size} ${i}`)));
    for (const chunkBytes of [1, 10, 11, 63, 9_000]) {
      const { dealer, router, travel } = sessions(pair(), chunkBytes);
      for (const { session } of [dealer, router])
        for (const [frame, ...rest] of messages) session.send(frame, rest);
      travel();
      t.true(isDeepStrictEqual(router.events, ["ready route", ...messages]), `chunks of ${chunkBytes}`);
      t.true(isDeepStrictEqual(dealer.events, ["ready ", ...messages]), `chunks of ${chunkBytes}`);
      t.is(dealer.socket.corks, 0);
    }
  });

  test(`${name}: a message beyond a limit ends the session once, and nothing after it is delivered`, (t) => {
    for (const sizes of [[3_001], [1_500, 1_501], [1, 1, 1, 1]]) {
      const { dealer, router, travel } = sessions(pair(), 9_000);
      const [frame, ...rest] = sizes.map((size) => Buffer.alloc(size));
      dealer.session.send(frame, rest);
      travel();
      dealer.session.send(Buffer.of(1), []);
      travel();
      router.socket.emit("close");
      t.regex(router.events.join(), /^ready route,ended a [a-z ]+ too (long|many parts)$/);
      t.true(router.socket.destroyed);
    }
  });
}

test("a client with an unknown key is told so, and neither end becomes ready", (t) => {
  const { dealer, router } = sessions(mechanisms.CURVE(false), 100);
  t.deepEqual([dealer.events, router.events], [["ended the peer refuses the handshake"], ["ended "]]);
});

test("a session ends with each way in which its socket ends, and delivers nothing once it is destroyed", (t) => {
  for (const event of ["error", "end", "close"]) {
    const { router } = sessions(mechanisms.NULL(), 100);
    router.socket.emit(event);
    t.deepEqual([router.events.at(-1), router.socket.destroyed], ["ended ", true]);
  }
  const { dealer, router, travel } = sessions(mechanisms.NULL(), 100);
  let heard = 0;
  router.events.push = () => heard++ + router.session.destroy();
  for (const byte of [1, 2]) dealer.session.send(Buffer.of(byte), []);
  travel();
  t.is(heard, 1);
});

test("a peer that does not read gets no more answers to its heartbeats", (t) => {
  const { router } = sessions(mechanisms.NULL(), 100);
  const answers = [65_536, 65_537].map((writableLength) => {
    Object.assign(router.socket, { writableLength, written: [] });
    router.session.frame(command, commandBody("PING", Buffer.alloc(2)));
    return router.socket.written.length;
  });
  t.deepEqual([answers, router.events], [[1, 0], ["ready route"]]);
});

test("addresses are converted for node:net", (t) => {
  t.deepEqual(["tcp://*:*", "tcp://[::1]:7", "tcp://name:80", "ipc:///a/b", "ipc://@name"].map(endpointOf), [
    { host: "0.0.0.0", port: 0 },
    { host: "::1", port: 7 },
    { host: "name", port: 80 },
    { path: "/a/b" },
    { path: "\0name" },
  ]);
});

/** A connection over a fake of zeromq.js, which allows one call of each kind at a time. */
function libzmq(frames = []) {
  const [calls, log] = [{}, []];
  const pending = (name) => (message) => {
    if (calls[name]) log.push(`a second ${name}`);
    calls[name] = Promise.withResolvers();
    if (message) log.push(`send ${message}`);
    return calls[name].promise;
  };
  const dealer = {
    send: pending("send"),
    receive: pending("receive"),
    events: { receive: pending("event"), closed: true },
    connect() {},
    close: () => log.push(`close ${dealer.linger}`),
  };
  const note = (name) => (value) => log.push(`${name} ${value?.bytes ?? value?.node ?? value ?? ""}`.trim());
  const user = { next: () => frames.shift(), listening: true };
  for (const name of ["sent", "returned", "idled", "received", "cutOff", "broken"]) user[name] = note(name);
  const connection = new LibzmqConnection(dealer, "ipc:///in-memory", user);
  /** Ends the pending call, and returns what has happened since the last time. */
  const finish = async (name, value, how = "resolve") => {
    const call = calls[name];
    calls[name] = undefined;
    call[how](value);
    await turn();
    return log.splice(0).join();
  };
  return { connection, user, calls, finish };
}

test("libzmq: control messages go before waiting frames, and a frame that was not accepted is handed back", async (t) => {
  const { connection, finish } = libzmq(
    [..."123"].map((bytes) => ({ bytes, lent: bytes === "2" ? ["part"] : [] })),
  );
  connection.send();
  connection.sendFirst("question");
  connection.send();
  t.is(await finish("send"), "send 1,sent 1,send question");
  t.deepEqual([await finish("send"), connection.sending], ["send 2,part", true]);
  for (const lingerMs of [7, 0]) connection.close(lingerMs);
  t.deepEqual(
    [await finish("send", new Error(), "reject"), connection.sending],
    ["close 7,returned 2", false],
  );
});

test("libzmq: a connection reads only while its link listens, and is silent once it is closed", async (t) => {
  const { connection, user, calls, finish } = libzmq();
  const answer = [linkFrame({ kind: LinkKind.ANSWER, node: "b" })];
  connection.send();
  for (let i = 0; i < 2; i++) connection.listen();
  t.is(await finish("receive", [Buffer.of(1)]), "idled");
  user.listening = false;
  t.deepEqual([await finish("receive", answer), calls.receive], ["received b", undefined]);
  user.listening = true;
  connection.listen();
  const events = {
    connect: "",
    disconnect: "broken",
    close: "broken",
    "handshake:error:other": "cutOff,broken",
  };
  for (const [type, told] of Object.entries(events)) t.is(await finish("event", { type }), told);
  t.regex(await finish("event", { type: "handshake:error:auth" }), /^cutOff,broken .*key/);
  connection.close(0);
  t.deepEqual([await finish("receive", answer), await finish("event", { type: "close" })], ["close 0", ""]);
  await finish("event", { type: "end" });
  await connection.ended;
});
