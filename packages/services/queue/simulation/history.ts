import type { Invariant } from "@coterie/simulation";
import { values } from "@coterie/state-machine";
import { bytesOf } from "../src/core/body.ts";
import { findEvents, findLife } from "../src/core/history/lookup.ts";
import { search } from "../src/core/history/search.ts";
import type { State } from "../src/core/state.ts";
import type { Act, Body, Member } from "./member.ts";

const codec = values<unknown>();

/** Each message has its value as a tag, and each attempt writes its number to the stream. */
function wrongAbout(state: State, id: number, acts: readonly Act[]): string | undefined {
  const life = findLife(state, id);
  if (life === null) return "is not kept";
  const { value } = codec.decode(bytesOf(life.body)) as Body;
  if (acts.some((act) => act.value !== value)) return `has the body of ${value}`;
  const { messages } = search(state, { type: "search", tags: [value], limit: 2 });
  if (messages.length !== 1 || messages[0]!.id !== id) return "is not found by its tag";
  const did = (type: Act["type"], attempt: number): boolean =>
    acts.some((act) => act.type === type && "attempt" in act && act.attempt === attempt);
  if (life.state === "done" && !did("done", life.attempt)) return "is done, but no handler has finished it";
  const first = life.attempt - life.attempts.length + 1;
  if (
    life.attempts.length < Math.min(20, life.attempt) ||
    life.attempts.some((one, i) => one.attempt !== first + i)
  )
    return "lacks an attempt";
  if (acts.some((act) => act.type === "begun" && act.attempt > life.attempt)) return "has too few attempts";
  let [writer, hasWritten] = [0, false];
  for (const event of findEvents(state, id, 0)!.events) {
    if (event.type === "gap") return "has a gap in its stream";
    const attempt = codec.decode(event.value) as number;
    if (event.type === "chunk" && (hasWritten || attempt < writer)) return "has a chunk without a restart";
    [writer, hasWritten] = [attempt, event.type === "chunk"];
  }
  return undefined;
}

/** Compares each message that a member has removed with what the handlers of all processes did. */
export function historyInvariant(): Invariant<Member> {
  const members = new Map<Member, { acts: number; lastId: number; readonly queued: Set<number> }>();
  const actsOf = new Map<number, Act[]>();
  return {
    name: "the history has every message that has ended, with its attempts, its tag and its stream",
    check(member) {
      if (!members.has(member)) members.set(member, { acts: 0, lastId: 0, queued: new Set() });
      for (const [{ acts }, known] of members)
        for (; known.acts < acts.length; known.acts++) {
          const act = acts[known.acts]!;
          actsOf.set(act.id, [...(actsOf.get(act.id) ?? []), act]);
        }
      const { state } = member.machine;
      const known = members.get(member)!;
      while (known.lastId < state.lastId) known.queued.add(++known.lastId);
      for (const id of known.queued) {
        if (id > state.lastId || state.messages.has(id)) continue;
        known.queued.delete(id);
        const wrong = wrongAbout(state, id, actsOf.get(id) ?? []);
        if (wrong !== undefined) return `message ${id} ${wrong}`;
      }
      return undefined;
    },
  };
}
