import type { Invariant } from "@coterie/simulation";
import type { Act, Member } from "./member.ts";

/** What is known of one message from what clients did and saw. */
interface Known {
  readonly value: string;
  isConfirmed: boolean;
  /** A consumer has processed it completely. */
  isDone: boolean;
  isAcknowledged: boolean;
}

/** What a queue promises, judged by what its clients saw and what its members hold. */
class QueueModel {
  readonly #messages: Map<number, Known> = new Map();
  readonly #ids: Map<string, number> = new Map();
  /** The latest message of each key that was started. */
  readonly #latest: Map<string, number> = new Map();
  /** The deliveries that were started. */
  readonly #begun: Set<string> = new Set();

  /** Answers what is wrong with it. */
  learn(act: Act): string | undefined {
    const { id, value } = act;
    const other = this.#ids.get(value) ?? id;
    this.#ids.set(value, other);
    if (other !== id) return `${value} was put twice, as ${other} and ${id}`;
    const message = this.#messages.get(id) ?? {
      value,
      isConfirmed: false,
      isDone: false,
      isAcknowledged: false,
    };
    this.#messages.set(id, message);
    if (act.type === "put") message.isConfirmed = true;
    if (act.type === "done") message.isDone = true;
    if (act.type === "acknowledged") message.isAcknowledged = true;
    if (act.type !== "begun") return undefined;
    if (this.#begun.has(`${id}/${act.attempt}`)) return `attempt ${act.attempt} at ${value} was begun twice`;
    this.#begun.add(`${id}/${act.attempt}`);
    return this.#begin(message, id, act.key);
  }

  #begin({ value, isAcknowledged }: Known, id: number, key: string | undefined): string | undefined {
    if (isAcknowledged) return `${value} came back after it was acknowledged`;
    if (key === undefined) return undefined;
    const latest = this.#latest.get(key) ?? 0;
    this.#latest.set(key, Math.max(id, latest));
    return id < latest ? `${value} of ${key} was begun after a later one of that key` : undefined;
  }

  /** Whatever is confirmed and not done must be held by every member that has come so far. */
  missingFrom(member: Member): string | undefined {
    const { messages, lastId } = member.machine.state;
    for (const [id, { value, isConfirmed, isDone }] of this.#messages)
      if (isConfirmed && !isDone && id <= lastId && !messages.has(id)) return `${value} is lost`;
    return undefined;
  }
}

/** Whether the group has ended that attempt, as far as this member knows. */
function isOver({ machine }: Member, { id, attempt }: Extract<Act, { attempt: number }>): boolean {
  const { messages, lastId } = machine.state;
  const message = messages.get(id);
  return message === undefined ? id <= lastId : message.session === 0 || message.attempt > attempt;
}

/**
 * A process whose clock stood still with it cannot know that its lease is over, and may begin what others have done since:
 * `mayBeLate`. No other does.
 */
export function queueInvariants(mayBeLate: boolean): Invariant<Member>[] {
  const model = new QueueModel();
  /** How much of each is known: how many acts, and the digest of the state that was looked at. */
  const seen = new Map<Member, { acts: number; digest: string }>();
  /** Of all members that there were: the last acts of one that died in the middle of an event come with the next event. */
  const learn = (): string | undefined => {
    for (const [{ acts, host }, known] of seen)
      while (known.acts < acts.length) {
        const act = acts[known.acts++]!;
        if (mayBeLate && act.type === "begun" && [...seen.keys()].some((member) => isOver(member, act)))
          continue;
        const wrong = model.learn(act);
        if (wrong !== undefined) return `${host.id}: ${wrong}`;
      }
    return undefined;
  };
  return [
    {
      name: "nothing confirmed is lost, nothing acknowledged comes back, and keys keep their order",
      check(member, id) {
        const known = seen.get(member) ?? { acts: 0, digest: "" };
        seen.set(member, known);
        const wrong = learn();
        if (wrong !== undefined) return wrong;
        const digest = member.machine.digest();
        if (digest === known.digest) return undefined;
        known.digest = digest;
        const lost = model.missingFrom(member);
        return lost && `${id}: ${lost}`;
      },
    },
  ];
}
