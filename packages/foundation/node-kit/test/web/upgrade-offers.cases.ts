import { once } from "node:events";
import { Agent, createServer, request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import test from "ava";
import { declineUpgrade } from "../../src/web/upgrade-offers.ts";

async function echoServer(t) {
  const bodies = [];
  const server = createServer(async (asked, response) => {
    const body = await text(asked);
    bodies.push(body);
    response.end(`<${body}${asked.trailers.sum ?? ""}>`);
  });
  await once(
    server.on("upgrade", declineUpgrade).on("upgrade", declineUpgrade).listen(0, "127.0.0.1"),
    "listening",
  );
  t.teardown(() => server.close().closeAllConnections());
  const { port } = server.address();
  const send = (bytes) => {
    const socket = connect(port, "127.0.0.1");
    socket.write(bytes);
    return text(socket);
  };
  return { server, port, bodies, send };
}

const offer = "Connection: Upgrade\r\nUpgrade: h2c\r\n";
const post = (headers, body) =>
  `POST / HTTP/1.1\r\nHost: a\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;

async function postOffer(port, agent, body, more) {
  const headers = { connection: "Upgrade", upgrade: "h2c", ...more };
  const sent = request({ host: "127.0.0.1", port, agent, method: "POST", headers });
  if (more.expect) await once(sent, "continue");
  const [response] = await once(sent.end(body), "response");
  return text(response);
}

test("requests with a declined offer arrive once, with their bodies", async (t) => {
  const { port, bodies } = await echoServer(t);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (const more of [{}, { "transfer-encoding": "chunked" }, { expect: "100-continue" }])
    for (const body of ["", "é", "x".repeat(300_000)])
      t.true((await postOffer(port, agent, body, more)) === `<${body}>`);
  t.is(bodies.length, 9);
});

test("short requests with a declined offer keep their connection, and leave no listeners", async (t) => {
  const { server, send } = await echoServer(t);
  const counts = [];
  server.on("request", ({ socket }) =>
    counts.push(socket.eventNames().flatMap((name) => socket.listeners(name)).length),
  );
  const chunked = (chunks) =>
    `POST / HTTP/1.1\r\nHost: a\r\n${offer}Transfer-Encoding: chunked\r\n\r\n${chunks}0\r\nSum: !\r\n\r\n`;
  const requests = [post(offer, ""), post(offer, "a"), chunked(""), chunked("1\r\nb\r\n2\r\ncd\r\n")];
  const responses = await send(requests.join("") + post(`${offer}Connection: close\r\n`, "e"));
  t.deepEqual(responses.match(/<.*?>/g), ["<>", "<a>", "<!>", "<bcd!>", "<e>"]);
  t.is(counts[4], counts[1]);
});

test("a declined offer waits for the response before it", async (t) => {
  const { send } = await echoServer(t);
  t.regex(await send(post("", "a") + post(`${offer}Connection: close\r\n`, "b")), /<a>.*<b>/s);
});

test("an offer is not served if headers may be missing, or if another listener refuses it", async (t) => {
  const { server, send, bodies } = await echoServer(t);
  t.regex(await send(post(offer + "a:b\r\n".repeat(1_100), "a")), /^HTTP\/1.1 431/);
  server.on("upgrade", (_, socket) => socket.end("no"));
  t.is(await send(post(offer, "a")), "no");
  t.deepEqual(bodies, []);
});
