import { once } from "node:events";
import { Agent, createServer, get } from "node:http";
import test from "ava";
import { drainingClose } from "../src/commands/nodes/listener-drain.ts";

test("a closing server answers one more request on each open connection, and takes no new ones", async (t) => {
  const server = createServer((_, response) => response.end());
  const close = drainingClose(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const options = { host: "127.0.0.1", port: server.address().port, agent: new Agent({ keepAlive: true }) };
  const ask = async () => {
    const [response] = await once(get(options), "response");
    await response.toArray();
    return response.headers.connection;
  };
  t.is(await ask(), "keep-alive");
  await close(async () => {
    t.is(await ask(), "close");
    await t.throwsAsync(ask, { code: "ECONNREFUSED" });
  });
});

test("a closing server ends idle connections while its node still closes", async (t) => {
  const server = createServer((_, response) => response.end());
  server.keepAliveTimeout = 0;
  const close = drainingClose(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const agent = new Agent({ keepAlive: true });
  const [response] = await once(get({ host: "127.0.0.1", port: server.address().port, agent }), "response");
  const { socket } = response;
  await response.toArray();
  await close(() => once(socket.ref(), "close"));
  t.true(socket.destroyed);
});
