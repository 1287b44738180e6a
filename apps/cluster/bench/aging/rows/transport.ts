import { setTimeout as sleep } from "node:timers/promises";
import * as transport from "@coterie/transport";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { codec, LIVE, large, type Row, row, three, two } from "../row.ts";

const echo = { name: "aging/Echo", request: codec, response: codec };
const bytes = transport.bytesCodec;

export const rows: Readonly<Record<string, Row>> = {
  "transport.send": row(400_000, (fixture) => channel(fixture, new Uint8Array(16))),
  "transport.send.large": row(12_000, (fixture) => channel(fixture, large)),
  "transport.call": row(72_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) => transport.createRpc(host));
    b!.serve(echo, (value) => value);
    return (at) => a!.call("b", echo, at);
  }),
  "transport.call.once": row(72_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) => transport.createRpc(host));
    b!.serve(echo, (value) => value, { once: true });
    return (at) => a!.call("b", echo, at, { retryMs: 1_000 });
  }),
  "transport.callGroup": row(12_000, async (fixture) => {
    const rpcs = (await fixture.hosts(three)).map((host) => transport.createRpc(host));
    for (const rpc of rpcs) rpc.serve(echo, (value) => value);
    return (at) => transport.callGroup(rpcs[0]!, three, echo, at, { need: "majority" });
  }),
  "transport.publish": row(120_000, async (fixture) => {
    const hosts = await fixture.hosts(two);
    const [a, b] = hosts.map((host) => transport.createTopics(host, codec, { retainedMax: 30_000 }));
    b!.subscribe("a", "topic/", fixture.receiver());
    await sleep(500);
    return (at) => a!.publish(`topic/${at}`, at);
  }),
  "transport.subscribe": row(7_200, async (fixture) => {
    const [, b] = (await fixture.hosts(two)).map((host) => transport.createTopics(host, codec));
    return async (at) => {
      using _ = b!.subscribe("a", `topic/${at % LIVE}/`, () => {});
      await sleep(0);
    };
  }),
  "transport.push": row(48_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    const pusher = transport.createPusher(a, codec);
    transport.createWorker(b, codec, ["a"], () => {}, { credit: 100 });
    return (at) => pusher.push(at);
  }),
  "transport.fetch": row(12_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) =>
      transport.createStreams(host, { outgoingMax: 200 }),
    );
    return async (at) => {
      using _ = a!.offer(`file ${at}`, (offset) => large.subarray(offset, 100));
      for await (const _piece of b!.fetch("a", `file ${at}`));
    };
  }),
};

async function channel(fixture: Fixture, message: Uint8Array): Promise<Call> {
  const [a, b] = await fixture.hosts(two);
  b.transport.open("aging", bytes).receive(fixture.receiver(a.transport));
  const sender = a.transport.open("aging", bytes);
  return () => sender.send("b", message);
}
