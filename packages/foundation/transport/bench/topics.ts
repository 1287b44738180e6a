// Both ends run in this process, over loopback TCP. The baseline is a channel whose receiver looks the topic up in a map.
import { setImmediate as turn } from "node:timers/promises";
import type { Bench } from "@coterie/bench";
import { createTopics, createZmqTransport, jsonCodec, systemClock } from "@coterie/transport";

const batches = 20;
const batchSize = 500;

/** The CPU time of a message on both ends, by the number of the receiver's subscriptions. */
export async function topics(bench: Bench): Promise<void> {
  for (const count of [1, 200, 5_000]) await measure(bench, count);
}

async function measure(bench: Bench, count: number): Promise<void> {
  const clock = systemClock();
  await using a = await createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*" });
  await using b = await createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*" });
  b.connect("a", a.address);
  using publisher = createTopics({ transport: a, clock }, jsonCodec<number>());
  using subscriber = createTopics({ transport: b, clock }, jsonCodec<number>());
  const names = Array.from({ length: count }, (_, i) => `room/${i}/`);
  let underWay = 0;
  const receivers = new Map(names.map((name) => [name, (): void => void underWay--]));
  for (const [name, receiver] of receivers) {
    subscriber.subscribe("a", name, receiver);
    await turn();
  }
  while (publisher.publish(names.at(-1)!, 0) === 0) await turn();
  for (underWay++; underWay > 0;) await turn();
  const codec = jsonCodec<[string, number]>();
  using channel = a.open("plain", codec);
  b.open("plain", codec).receive((_from, [name]) => receivers.get(name)?.());

  const microsEach =
    (send: (name: string, value: number) => number | boolean) => async (): Promise<number> => {
      const before = process.cpuUsage();
      for (let i = 1; i <= batches * batchSize; i++) {
        if (!send(names[i % count]!, i)) throw new Error("A message was dropped.");
        underWay++;
        if (i % batchSize === 0) while (underWay > 0) await turn();
      }
      const { user, system } = process.cpuUsage(before);
      return (user + system) / (batches * batchSize);
    };
  await bench.compare({
    case: `publish and receive, ${count} subscriptions`,
    unit: "µs",
    better: "lower",
    ours: microsEach((name, value) => publisher.publish(name, value)),
    peers: { channel: microsEach((name, value) => channel.send("b", [name, value])) },
    rounds: 9,
  });
}
