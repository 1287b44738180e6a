import { once } from "node:events";
import { connect, createServer } from "node:net";
import { sleep, systemClock } from "@coterie/host";
import { carrierPair } from "@coterie/service-kit/internal/remote";
import { webSocketCarrier, webSocketDialer } from "@coterie/service-kit/internal/sockets";
import { acceptSimulated, simulatedDialer } from "@coterie/service-kit/internal/testing";
import test from "ava";
import { WebSocketServer } from "ws";
import { socketCarrier } from "../../src/local/socket-carrier.ts";
import { portCarrier } from "../../src/thread/port-carrier.ts";
import { simulated } from "./simulated.ts";

const bytesMax = 300_000;
const frames = [1, 3, 32_768, 32_769, 2, bytesMax, 65_532, 1].map((length, i) =>
  Buffer.alloc(length, `${i}abcdef`),
);
const all = [...frames.keys()];

async function portOf(t, server) {
  t.teardown(() => server.close());
  await once(server, "listening");
  return server.address().port;
}

/** Each function passes the far end to `accept`, and returns the near end. */
const dialers = {
  simulated(_, accept, near, far) {
    acceptSimulated(far, accept);
    return simulatedDialer(near).connect(far.id);
  },
  memory(_, accept) {
    const [near, far] = carrierPair(systemClock());
    accept(far);
    return near;
  },
  thread(_, accept) {
    const { port1, port2 } = new MessageChannel();
    accept(portCarrier(port2));
    return portCarrier(port1);
  },
  async socket(t, accept) {
    const carrierOf = (socket) =>
      socketCarrier(
        socket.on("error", () => {}),
        bytesMax,
      );
    const server = createServer((socket) => accept(carrierOf(socket))).listen(0, "127.0.0.1");
    return carrierOf(connect(await portOf(t, server), "127.0.0.1"));
  },
  async WebSocket(t, accept) {
    const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
    server.on("connection", (socket, request) => accept(webSocketCarrier(socket, () => request.socket)));
    return webSocketDialer([new URL(`ws://127.0.0.1:${await portOf(t, server)}`)])(
      new AbortController().signal,
    );
  },
};

/** `heard` has the frames' positions in `frames`. It compares them late, because a listener may keep a frame. */
function endOf(t, carrier) {
  const events = [];
  carrier.listen({ frame: (frame) => events.push(frame), closed: () => events.push("closed") });
  t.teardown(() => carrier.close());
  const heard = () =>
    events.map((one) => (one === "closed" ? one : frames.findIndex((frame) => frame.equals(one))));
  return { carrier, heard };
}

async function checkCarriers(t, kind, sender, hosts) {
  const clock = hosts[0]?.clock ?? systemClock();
  const until = async (isDone) => {
    for (let i = 0; i < 5_000 && !isDone(); i++) await sleep(clock, 2);
    t.true(isDone(), String(isDone));
  };
  const ends = {};
  const accept = (carrier) => Object.assign(ends, { server: endOf(t, carrier) });
  ends.client = endOf(t, await dialers[kind](t, accept, ...hosts));
  ends.client.carrier.send(frames[0]);
  await until(() => ends.server?.heard().length === 1);
  ends.server.carrier.send(frames[0]);
  await until(() => ends.client.heard().length === 1);
  const [from, to] = sender === "client" ? [ends.client, ends.server] : [ends.server, ends.client];

  to.carrier.pause(true);
  for (const frame of frames) from.carrier.send(frame);
  await sleep(clock, 20);
  // A port between threads cannot pause.
  if (kind !== "thread") t.deepEqual(to.heard(), [0]);
  to.carrier.pause(false);
  await until(() => to.heard().length > frames.length && from.carrier.bufferedBytes === 0);

  to.carrier.send(frames[1]);
  for (const frame of frames) from.carrier.send(frame);
  from.carrier.close();
  from.carrier.send(frames[1]);
  await until(() => to.heard().includes("closed"));
  to.carrier.send(frames[1]);
  await sleep(clock, 10);
  t.deepEqual([from.heard(), to.heard()], [[0], [0, ...all, ...all, "closed"]]);
}

for (const kind in dialers)
  for (const sender of ["client", "server"])
    test.serial(`a ${kind} connection delivers whole frames in order until the ${sender} closes it`, (t) => {
      const check = (...hosts) => checkCarriers(t, kind, sender, hosts);
      return kind === "simulated" ? simulated(check) : check();
    });
