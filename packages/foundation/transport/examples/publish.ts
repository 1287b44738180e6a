// A publisher and a subscriber. Run: node publish.ts
import { createTopics, createZmqTransport, jsonCodec, systemClock } from "@coterie/transport";

const clock = systemClock();
const station = await createZmqTransport({ id: "station", listen: "tcp://127.0.0.1:*" });
const listener = await createZmqTransport({ id: "listener", listen: "tcp://127.0.0.1:*" });
listener.connect("station", station.address);

const weather = createTopics({ transport: station, clock }, jsonCodec<number>(), { retainedMax: 100 });
weather.publish("temperature/oslo", -3); // retained: later subscribers get it first
const radio = createTopics({ transport: listener, clock }, jsonCodec<number>());
const rome = Promise.withResolvers<void>();
radio.subscribe("station", "temperature/", (degrees, { topic }) => {
  console.log(topic, degrees);
  if (topic === "temperature/rome") return rome.resolve();
  // The subscription has arrived, so later messages are received, too.
  weather.publish("wind/rome", 4); // not sent, because there is no subscriber
  weather.publish("temperature/rome", 17);
});
await rome.promise;

await radio.close();
await weather.close();
await listener.close();
await station.close();
