import { jsonCodec } from "@coterie/host";
import { memoryNetwork } from "@coterie/transport";
import test from "ava";
import { ofMembers } from "../src/outsiders.ts";

test("a members' channel delivers only messages of members, including those that were added later", async (t) => {
  const network = memoryNetwork();
  const codec = jsonCodec<string>();
  const members = new Set(["a", "b"]);
  const heard: string[] = [];
  const keptOut: string[] = [];
  const channel = ofMembers(
    network.transport("a").open("log", codec),
    (node) => members.has(node),
    (node) => keptOut.push(node),
  );
  const say = async (message: string) => {
    const all = Promise.withResolvers<void>();
    channel.receive((from, message) => {
      heard.push(`${from}: ${message}`);
      if (from === "b") all.resolve();
    });
    for (const other of others) other.send("a", message);
    await all.promise;
  };
  const others = ["c", "b"].map((id) => {
    const transport = network.transport(id);
    transport.connect("a", "memory://a");
    return transport.open("log", codec);
  });
  await say("early");
  members.add("c");
  await say("late");
  t.deepEqual(heard, ["b: early", "c: late", "b: late"]);
  t.deepEqual(keptOut, ["c"]);
});
