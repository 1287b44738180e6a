import { values } from "@coterie/state-machine";
import { Machine } from "../src/core/machine.ts";
import type { Message } from "../src/core/message.ts";

const defaults = {
  attemptsMax: 5,
  backoffMs: 1_000,
  backoffMsMax: 3_600_000,
  holdMsMax: Number.POSITIVE_INFINITY,
  ttlMs: Number.POSITIVE_INFINITY,
  bytesMax: Number.MAX_SAFE_INTEGER,
  deadLetters: "jobs.dead",
  rememberMs: 600_000,
};

/** The state machine alone, with so many messages that wait. Answers what puts, hands out and acknowledges one more. */
export function waitingQueue(count: number): () => void {
  const machine = new Machine();
  const handed: Message[] = [];
  machine.onDelivered = (message) => handed.push(message);
  let index = 0;
  const apply = (command: Parameters<Machine["apply"]>[0]) => {
    index++;
    return machine.apply(command, { index, time: index });
  };
  apply({ type: "open-queue", queue: "jobs", settings: {}, defaults });
  const session = 2;
  apply({ type: "open", client: "a", epoch: 1, leaseMs: Number.MAX_SAFE_INTEGER });
  const body = values().encode({ text: "x".repeat(100) });
  const put = () => apply({ type: "put", queue: "jobs", messages: [{ body }] });
  for (let i = 0; i < count; i++) put();
  const wants = Number.POSITIVE_INFINITY;
  apply({ type: "consume", session, consumer: 1, queue: "jobs", prefetch: 1, wants, mayWait: true });
  return () => {
    put();
    const { id, attempt } = handed.shift()!;
    apply({ type: "settle", session, endings: [{ id, attempt, how: "acknowledged" }] });
  };
}
