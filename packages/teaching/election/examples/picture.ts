// Generates the diagrams of the docs: node --conditions=@coterie/source examples/picture.ts bully > docs/bully.svg
import { createVectorClock, type LoggedEvent, spaceTimeDiagram } from "@coterie/clocks";
import { Lockstep, type Sent } from "../simulation/lockstep.ts";
import { BullyCore } from "../src/core/bully-core.ts";
import { RingCore } from "../src/core/ring-core.ts";
import type { Message } from "../src/gen/election.ts";

const algorithm = process.argv[2] === "ring" ? "ring" : "bully";
const net = Lockstep.orphaned(algorithm === "ring" ? RingCore : BullyCore, 5, 1);

const clocks = new Map(["a", "b", "c", "d"].map((id) => [id, createVectorClock(id)]));
const stamps = new Map<Message, ReturnType<ReturnType<typeof createVectorClock>["send"]>>();
const log: LoggedEvent[] = [];

function labelOf({ to, message: { kind } }: Sent): string {
  if (kind?.$case === "election") return `asks ${to}`;
  if (kind?.$case === "answer") return `answers ${to}`;
  if (kind?.$case === "coordinator") return `tells ${to}`;
  return kind?.$case === "lap"
    ? `"${kind.value.candidate}${kind.value.elected ? " leads" : "?"}" to ${to}`
    : "";
}

net.onSent = (sent) => {
  if (sent.message.kind?.$case === "taken") return;
  const clock = clocks.get(sent.from)!.send();
  stamps.set(sent.message, clock);
  log.push({ process: sent.from, clock, label: labelOf(sent) });
};
net.onArrived = ({ to, message }) => {
  const stamp = stamps.get(message);
  if (stamp === undefined) return;
  const clock = clocks.get(to)!;
  clock.receive(stamp);
  log.push({ process: to, clock: clock.stamp() });
};
net.runUntilAllFollow("d");

const title = `${algorithm}: e led and is gone, b notices, d is elected`;
process.stdout.write(spaceTimeDiagram(log, { title }));
