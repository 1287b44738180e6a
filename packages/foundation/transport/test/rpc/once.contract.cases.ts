// `once` means once, on all pairs of sockets.
import { createRpc, jsonCodec } from "@coterie/transport";
import test from "ava";
import { ManualClock } from "../support/manual-clock.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const [slow, quick] = ["Slow", "Quick"].map((name) => ({
  name,
  request: jsonCodec(),
  response: jsonCodec(),
}));
const once = { once: true };

const cases = {
  async "a later rpc gets its own answer, also with a new transport and a clock that was set back"(t, nodes) {
    nodes.server.serve(quick, (number) => number, once);
    let transport = nodes.transport;
    for (let number = 0; number < 3; number++) {
      if (number === 2) {
        await transport.close();
        transport = await nodes.start();
      }
      using rpc = createRpc({ transport, clock: new ManualClock() });
      t.is(await rpc.call("b", quick, number), number);
    }
  },

  async "a running call outlives answersMax, and its repeats carry the first request and response"(t, nodes) {
    const { server, transport } = nodes;
    const clock = new ManualClock();
    const work = Promise.withResolvers();
    const requests = [];
    server.serve(slow, (request) => requests.push(request) && work.promise, once);
    server.serve(quick, () => 0, once);
    // The first request and the first response are lost.
    const lost = { requests: 1, responses: 0 };
    const open = (...args) => {
      const channel = transport.open(...args);
      return {
        ...channel,
        send: (...sent) => lost.requests-- > 0 || channel.send(...sent),
        receive: (receiver) => channel.receive((...got) => lost.responses-- > 0 || receiver(...got)),
      };
    };
    using rpc = createRpc({ transport: { id: "a", open }, clock });
    const [request, response] = [{ balance: 1 }, { balance: 2 }];
    const call = rpc.call("b", slow, request, { retryMs: 10 });
    request.balance = -1;
    for (let repeats = 0; repeats < 2; repeats++) {
      clock.pass(10);
      for (let i = 0; i < 3; i++) await rpc.call("b", quick, 0);
    }
    t.deepEqual(requests, [{ balance: 1 }]);
    lost.responses = 1;
    work.resolve(response);
    await until(t, () => lost.responses === 0, "the response is sent");
    response.balance = -2;
    clock.pass(10);
    t.deepEqual([await call, requests.length], [{ balance: 2 }, 1]);
  },
};

async function nodesOn(t, ofCaller, ofServer) {
  const b = await listenOnLoopback(t, "b", { sockets: ofServer });
  const start = async () => {
    const a = await listenOnLoopback(t, "a", { sockets: ofCaller });
    a.connect("b", b.address);
    return a;
  };
  const server = createRpc({ transport: b, clock: new ManualClock() }, { answersMax: 2 });
  return { server, start, transport: await start() };
}

const sockets = ["net", "libzmq"];
for (const [name, run] of Object.entries(cases))
  test.serial(`once: ${name}`, async (t) => {
    await Promise.all(sockets.flatMap((a) => sockets.map(async (b) => run(t, await nodesOn(t, a, b)))));
  });
