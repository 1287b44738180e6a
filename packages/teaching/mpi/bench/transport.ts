// The bare transport between two processes, as a lower bound for messages. Prints microseconds by case.
import { once } from "node:events";
import { systemClock } from "@coterie/host";
import type { Frame } from "../src/gen/mpi.ts";
import { LocalTransport } from "../src/local-transport/local-transport.ts";
import { environment } from "../src/run/launch.ts";
import { turnsOf } from "./turns.ts";

const [sizes = [], repeats = 1] = JSON.parse(process.argv[2]!) as [number[], number];
const rank = Number(process.env[environment.rank]);
const nodes = ["a", "b"];

await using transport = new LocalTransport({ nodes, rank, clock: systemClock() });
process.send!({ listensAt: await transport.listen(process.env[environment.path]!) });
const [{ addresses }] = await once(process, "message");

let arrived = 0;
let tell = (): void => {};
transport.receive((_, { kind }) => {
  if (kind?.$case !== "envelope") return;
  arrived++;
  tell();
});

async function receive(): Promise<void> {
  if (arrived === 0) await new Promise<void>((resolve) => (tell = resolve));
  arrived--;
}

function send(payload: Uint8Array): void {
  const value = { message: 1, context: "", tag: 0, length: payload.length, payload, format: 0 };
  const envelope = { ...value, comesInPieces: false, synchronous: true };
  const frame: Frame = { number: 1, arrived: 0, taken: 0, kind: { $case: "envelope", value: envelope } };
  transport.send(nodes[1 - rank]!, frame);
}

await transport.connect(addresses);
const figures: Record<string, number> = {};
for (const bytes of sizes) {
  const data = new Uint8Array(bytes);
  const turns = turnsOf(bytes, repeats);
  let began = 0;
  for (let i = -Math.min(turns, 200); i < turns; i++) {
    if (i === 0) began = performance.now();
    if (rank === 0) send(data);
    await receive();
    if (rank === 1) send(data);
  }
  figures[`round trip of ${bytes} bytes`] = ((performance.now() - began) * 1_000) / turns;
}
if (rank === 0) console.log(JSON.stringify(figures));
process.disconnect?.();
