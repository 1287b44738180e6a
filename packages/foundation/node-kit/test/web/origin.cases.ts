import { once } from "node:events";
import { createServer, request } from "node:http";
import test from "ava";
import { readBody, readChunks } from "../../src/web/body.ts";
import { hidesAddress, isLocalRequest, judgeOrigin, refusalOf } from "../../src/web/origin.ts";
import { isFromPage } from "../../src/web/server.ts";

/** A request that has arrived on the loopback port 8080. */
const arrived = (headers, more = {}) => ({
  method: "GET",
  httpVersion: "1.1",
  headers: { host: "localhost:8080", ...headers },
  socket: { remoteAddress: "::ffff:127.0.0.1", localPort: 8080 },
  ...more,
});
const pageAt = (host) => ({ host, origin: `http://${host}` });

test("an origin is compared with the address that the browser or a proxy reports", (t) => {
  const judge = (headers, origins = []) =>
    judgeOrigin(
      {
        headers: { origin: "https://app.example", host: "backend", connection: "Upgrade", ...headers },
        socket: { localPort: 8080 },
      },
      origins,
    );
  for (const [verdict, headers, origins] of [
    ["allowed", { host: "app.example" }],
    ["allowed", { "sec-fetch-site": "same-origin" }],
    ["allowed", { "x-forwarded-host": "app.example:443, inner" }],
    ["allowed", { forwarded: 'for=10.0.0.1;Host="app.example";proto=https, host=inner' }],
    ["rejected", { "x-forwarded-host": "other.example, app.example" }],
    ["rejected", { forwarded: "host=app.example:8443" }],
    ["rejected", { "sec-fetch-site": "same-site" }],
    ["rejected", { origin: "null" }],
    ["rejected", { host: "app.example:8080" }],
    ["rejected", { host: "app.example:8443", connection: "upgrade" }],
    ["rejected", {}, ["https://other.example"]],
    ["unknown", {}],
    ["unknown", { host: "app.example:8080", connection: "upgrade" }],
  ])
    t.is(judge(headers, origins), verdict, JSON.stringify(headers));
});

test("without a login, a direct handshake on loopback needs a name that no web site controls", (t) => {
  const rebound = pageAt("rebound.example:8080");
  const judge = (headers, { origins = [], isOpenToAll = true, ...more } = {}) =>
    judgeOrigin(arrived({ upgrade: "websocket", ...headers }, more), origins, isOpenToAll);
  for (const [verdict, headers, more] of [
    ["rejected", rebound],
    ["rejected", rebound, { origins: ["https://app.example"] }],
    ["rejected", { ...rebound, "sec-fetch-site": "same-origin" }],
    ["rejected", { ...rebound, origin: "http://frame.rebound.example:8080" }],
    ...["tunnel.example:9", "127.0.0.1.example", "localhost.example", "notlocalhost.", "a.example."].map(
      (host) => ["rejected", pageAt(host)],
    ),
    ...["localhost", "a.localhost:8080", "[::1]:8080", "10.0.0.1", "laptop:8080"].map((host) => [
      "allowed",
      pageAt(host),
    ]),
    ["allowed", { host: rebound.host }],
    ["allowed", rebound, { origins: [rebound.origin] }],
    ["allowed", rebound, { isOpenToAll: false }],
    ["allowed", rebound, { socket: { remoteAddress: "10.0.0.2", localPort: 8080 } }],
    ["allowed", { ...rebound, "x-real-ip": "10.0.0.2" }],
    ["allowed", { host: "app.example", origin: "https://app.example" }],
    ["unknown", { host: "backend.internal", origin: "http://app.example" }],
  ])
    t.is(judge(headers, more), verdict, JSON.stringify([headers, more]));
});

test("a request is local only if it shows no sign of a proxy", (t) => {
  for (const host of ["localhost", "a.localhost:1", "127.0.0.2", "[::1]:8080", "0.0.0.0:8080"])
    t.true(isLocalRequest(arrived({ host, "x-request-id": "1" })), host);
  const names = `forwarded via x-forwarded-for x-forwarded-host x-forwarded-proto x-forwarded-port x-forwarded-prefix
    x-real-ip x-client-ip true-client-ip cf-connecting-ip x-envoy-external-address x-original-uri`;
  for (const name of names.split(/\s+/)) t.false(isLocalRequest(arrived({ [name]: "" })), name);
  for (const one of [
    arrived({ connection: "upgrade" }),
    arrived({}, { httpVersion: "1.0" }),
    arrived({ host: "backend" }),
    arrived({ origin: "https://ops.example", "sec-fetch-site": "same-origin" }),
    arrived({ host: undefined }),
    arrived({}, { socket: { remoteAddress: "10.0.0.2" } }),
    arrived({}, { socket: undefined }),
  ])
    t.false(isLocalRequest(one), JSON.stringify(one));
});

test("a server without a login serves programs, its own pages and links, but no page of another site", (t) => {
  const post = { method: "POST" };
  const browser = { host: "rebound.example:8080", "user-agent": "Mozilla/5.0" };
  const link = { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  for (const [code, headers, more] of [
    ["FOREIGN_ORIGIN", { origin: "http://localhost:8081" }, post],
    ["FOREIGN_ORIGIN", { origin: "null" }, post],
    ["FOREIGN_ORIGIN", { referer: "http://other.example/" }, post],
    ["FOREIGN_ORIGIN", link, post],
    ["FOREIGN_ORIGIN", { "sec-fetch-site": "same-site", "sec-fetch-mode": "no-cors" }],
    ["FOREIGN_HOST", browser],
    ["FOREIGN_HOST", { ...browser, "x-forwarded-host": "localhost" }],
    ["FOREIGN_HOST", { ...browser, "user-agent": "curl", "accept-language": "*" }],
    ["FOREIGN_HOST", pageAt(browser.host), post],
    [undefined, link],
    [undefined, { referer: "http://other.example/" }],
    [undefined, pageAt("localhost:8080"), post],
    [undefined, { origin: "http://ops.example", "x-forwarded-host": "ops.example" }, post],
    [undefined, { origin: "https://ops.example", "sec-fetch-site": "same-origin" }, post],
    [undefined, { host: undefined, ":authority": "localhost:1", origin: "https://localhost:1" }, post],
    [undefined, { ...browser, host: "ops.example", "x-forwarded-for": "10.0.0.2" }],
    [undefined, browser, { socket: { remoteAddress: "::1", encrypted: true } }],
    [undefined, { host: "n1.example:8080", "accept-language": "*", "sec-fetch-mode": "cors" }, post],
  ])
    t.is(refusalOf(arrived(headers, more))?.code, code, JSON.stringify([headers, more]));
  t.is(refusalOf(arrived(link), true)?.code, "FOREIGN_ORIGIN");
  t.deepEqual(
    [{}, pageAt("localhost:8080"), link].map((headers) => isFromPage(arrived(headers))),
    [false, true, true],
  );
});

test("a proxy hides the browser's address if it sends its target, or drops the port", (t) => {
  const hides = (headers) =>
    hidesAddress(arrived({ origin: "http://ops.example:81", via: "1.1 a", ...headers }));
  for (const headers of [
    {},
    { host: "backend" },
    { host: "ops.example" },
    { "x-forwarded-host": "ops.example" },
  ])
    t.true(hides(headers), JSON.stringify(headers));
  for (const headers of [
    { host: "shop.example" },
    { "x-forwarded-host": "ops.example:82" },
    { origin: "null" },
    { "sec-fetch-site": "same-site" },
  ])
    t.false(hides(headers), JSON.stringify(headers));
  t.false(hidesAddress(arrived({ origin: "http://ops.example" })));
});

test("a long body is refused before its end, and the client gets the response", async (t) => {
  const server = createServer(async (incoming, response) => {
    response.writeHead((await readBody(incoming, 10)) ? 200 : 413).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  const statusOf = async (headers, send) => {
    const sent = request({ host: "127.0.0.1", port: server.address().port, method: "POST", headers });
    send(sent);
    const [{ statusCode }] = await once(sent, "response");
    sent.destroy();
    return statusCode;
  };
  t.is(await statusOf({}, (sent) => sent.end(Buffer.alloc(10))), 200);
  t.is(await statusOf({}, (sent) => sent.write(Buffer.alloc(11))), 413);
  t.is(await statusOf({ "content-length": 2 ** 40 }, (sent) => sent.flushHeaders()), 413);
  t.is(await statusOf({ connection: "close" }, (sent) => sent.end(Buffer.alloc(3 << 20))), 413);
  let pulled = 0;
  const chunks = (function* () {
    while (++pulled < 100) yield Buffer.alloc(5);
  })();
  t.deepEqual([await readChunks(chunks, 10), pulled], [undefined, 3]);
});
