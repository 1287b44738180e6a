// The server's end of the WebSockets of pages, on loopback.
import { once } from "node:events";
import { createServer, request } from "node:http";
import { PassThrough } from "node:stream";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { WebSocket } from "ws";
import { WebSocketAcceptor } from "../../src/web/server.ts";

async function serve(t, settings = {}) {
  const [clock, warnings, opened, received] = [new ManualClock(1_000_000), [], [], []];
  const open = (socket) => opened.push(socket.on("message", (data) => received.push(String(data))));
  const acceptor = new WebSocketAcceptor(
    { clock, warn: (text) => warnings.push(text) },
    {
      origins: [],
      protocol: "plain",
      checkedProtocol: "checked",
      messageBytesMax: 200,
      upgradeName: "upgrade",
      open,
      ...settings,
    },
  );
  const server = createServer((_, response) => response.end()).on("upgrade", acceptor.upgrade.bind(acceptor));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address();
  const pages = [];
  t.teardown(() => {
    for (const page of pages) page.terminate();
    acceptor.close();
    server.close().closeAllConnections();
  });
  /** Resolves with a page once its handshake has ended. `page.ending` resolves with its close code or its HTTP status. */
  const connect = (headers, protocols = ["other", "plain", "checked"]) =>
    new Promise((resolve) => {
      const page = new WebSocket(`ws://127.0.0.1:${port}`, protocols, { headers });
      pages.push(page);
      page.ending = new Promise((end) =>
        page.on("close", end).on("error", ({ message }) => end(Number(message.slice(-3)))),
      );
      page.on("upgrade", ({ headers: own }) => (page.cookie = own["set-cookie"]?.[0]));
      page.on("open", () => resolve(page)).on("error", () => resolve(page));
    });
  return { acceptor, clock, warnings, opened, received, connect, port };
}

const proxied = { origin: "https://app.example", host: "backend" };
const nameOf = ({ cookie }) => cookie.split("=")[0];

test("a page of an allowed origin is served, and a message beyond the limit closes only its connection", async (t) => {
  const { connect, opened, received } = await serve(t, { origins: [proxied.origin] });
  const page = await connect(proxied);
  t.deepEqual([page.protocol, page.cookie, opened.length], ["plain", undefined, 1]);
  for (const length of [200, 201]) page.send("x".repeat(length));
  t.deepEqual([await page.ending, received.length], [1009, 1]);
});

test("a page of another origin is never served, learns why if it can, and causes one warning", async (t) => {
  const { connect, opened, warnings, port } = await serve(t, { isOpenToAll: true });
  const rebound = { origin: `http://rebound.example:${port}`, host: `rebound.example:${port}` };
  const endings = [];
  for (const [headers, protocols] of [
    [rebound],
    [{ origin: "null" }],
    [{ origin: "null" }, ["plain"]],
    [proxied, ["plain"]],
  ])
    endings.push(await (await connect(headers, protocols)).ending);
  t.deepEqual([endings, opened, warnings.length], [[4403, 4403, 403, 403], [], 1]);
  t.regex(warnings[0], /rebound\.example.*set the option authorize/);
});

test("a page behind a proxy is served once it has named the cookie of its own handshake", async (t) => {
  const { connect, opened, received, clock, acceptor } = await serve(t);
  const [own, ...others] = await Promise.all([1, 2, 3, 4].map(() => connect(proxied)));
  t.is(own.protocol, "checked");
  t.regex(own.cookie, /^coterie-origin-[\da-f]{32}=1; Max-Age=15; Path=\/; SameSite=Strict; Secure$/);
  for (const [i, proof] of [nameOf(own), `${nameOf(others[1])}0`, ""].entries()) others[i].send(proof);
  t.deepEqual([await Promise.all(others.map(({ ending }) => ending)), opened], [[4403, 4403, 4403], []]);
  own.send(`earlier ${nameOf(own)}`);
  own.send("first");
  own.ping();
  await once(own, "pong");
  t.deepEqual([received, clock.alarms.size], [["first"], 0]);
  acceptor.close();
  t.is(opened[0].readyState, WebSocket.OPEN, "a served page belongs to its service");
});

test("a page that proves nothing is dropped after 15 seconds or with the server, and one that leaves is forgotten", async (t) => {
  const { connect, clock, acceptor, opened } = await serve(t);
  const silent = await connect({ ...proxied, origin: "http://app.example" });
  t.notRegex(silent.cookie, /Secure/);
  await clock.pass(14_999);
  const [waiting, leaving] = [await connect(proxied), await connect(proxied)];
  leaving.close();
  await leaving.ending;
  while (clock.alarms.size > 2) await clock.pass(0);
  await clock.pass(1);
  t.deepEqual([await silent.ending, waiting.readyState], [1006, WebSocket.OPEN]);
  acceptor.close();
  t.deepEqual([await waiting.ending, await (await connect({})).ending, opened], [1006, 503, []]);
});

test("a handshake that is reset or overtaken by the close, while the server loads, is refused", async (t) => {
  const { acceptor, opened } = await serve(t);
  const sockets = [1, 2, 3].map(() => new PassThrough());
  for (const [i, socket] of sockets.entries())
    acceptor.upgrade({ headers: i === 2 ? { origin: "null" } : {} }, socket, Buffer.of());
  acceptor.close();
  for (const socket of sockets.slice(1)) t.notThrows(() => socket.emit("error", new Error("reset")));
  t.regex(String(await once(sockets[0], "data")), /^HTTP\/1.1 503/);
  await once(sockets[0], "close");
  t.deepEqual(opened, []);
});

test("a handshake that arrives as a plain request causes one warning, but not on a closed server", async (t) => {
  const [{ warnings, port }, closed] = [
    await serve(t, { checkedProtocol: "own" }),
    await serve(t, { checkedProtocol: "own" }),
  ];
  closed.acceptor.close();
  const counts = [];
  for (const offered of ["plain", "plain, own", "own"]) {
    const headers = { "sec-websocket-protocol": offered };
    const [response] = await once(request({ host: "127.0.0.1", port, headers }).end(), "response");
    response.resume();
    counts.push(warnings.length);
  }
  t.deepEqual([counts, closed.warnings], [[0, 1, 1], []]);
});
