import type { Random, Wait } from "@coterie/host";
import type { Workload } from "@coterie/simulation";
import type { Delivery, PutOptions } from "../src/index.ts";
import { type Body, handle, type Member } from "./member.ts";

export type Call =
  | { readonly op: "put"; readonly body: Body; readonly options: PutOptions }
  /** Waits for a message, or takes one if there is any, and handles it. */
  | { readonly op: "get" | "poll" };

function draw(random: Random, { index }: { readonly index: number }): Call {
  const form = random.float();
  if (form < 0.2) return { op: form < 0.1 ? "get" : "poll" };
  const fails = random.float() < 0.8 ? 0 : random.between(1, 5);
  // Some take longer than a lease.
  const takesMs = random.float() < 0.9 ? random.between(0, 50) : random.between(0, 3_000);
  const options: PutOptions = {
    id: `put ${index}`,
    ...(random.float() < 0.5 && { key: `key ${random.between(1, 3)}` }),
    ...(random.float() < 0.2 && { delayMs: random.between(1, 1_000) }),
    ...(random.float() < 0.2 && { priority: random.between(-1, 1) }),
  };
  return { op: "put", body: { value: `value ${index}`, fails, takesMs }, options };
}

async function take(member: Member, op: "get" | "poll", wait: Wait): Promise<void> {
  const queue = member.queue!;
  // Most of the time is for the handling.
  const message: Delivery<Body> | null = await queue[op]({ ...wait, timeoutMs: wait.timeoutMs! / 2 });
  if (message) await handle(member, message).catch((error) => message.reject({ reason: String(error) }));
}

class NotOpenError extends Error {
  readonly mayCommit = false;
}

/** Messages of which each is put once, and consumers that are slow, fail or die. */
export const workload: Workload<Member, Call> = {
  draw,
  async perform(member, call, wait) {
    if (member.queue === undefined) throw new NotOpenError("The queue is not open yet.");
    if (call.op !== "put") return take(member, call.op, wait);
    const { value } = call.body;
    // One whose answer is lost is put again, under its id.
    const again = (error: unknown): Promise<number> => {
      if ((error as { mayCommit?: boolean }).mayCommit !== true) throw error;
      return member.queue!.put(call.body, { ...call.options, ...wait, timeoutMs: wait.timeoutMs! / 2 });
    };
    const first = { ...call.options, ...wait, timeoutMs: wait.timeoutMs! / 2 };
    const id = await member.queue.put(call.body, first).catch(again);
    member.acts.push({ type: "put", id, value });
  },
  hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  // Other clients may always be faster, and on slow links no answer arrives in time. `converged` checks that everything is done in the end.
  mayGoUnanswered: ({ op }) => op !== "put",
  probe: { op: "put", body: { value: "probe", fails: 0, takesMs: 0 }, options: { id: "probe" } },
};
