import type { Random } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Settings } from "@coterie/simulation";
import type { SessionOptions } from "@coterie/state-machine";
import type { Session } from "../node/proposals/session.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import type { Command } from "./registers.ts";

/** The limits of sessions, by the name of the setting. With small ones, each member must end the same sessions. */
const limits: Readonly<Record<string, SessionOptions>> = {
  few: { sessionsMax: 6, answersMax: 3 },
  brief: { sessionTimeoutMs: 2_000, sessionsMax: 10, answersMax: 2 },
};

export const sessionSettings: Readonly<Record<"sessions", readonly string[]>> = {
  sessions: ["default", "default", ...Object.keys(limits)],
};

export const sessionLimitsOf = ({ sessions }: Settings): SessionOptions | undefined =>
  limits[String(sessions)];

/** A repetition is of one of this many latest commands. */
const repeatedMax = 8;

type Member = ReplicatedLog<Command, boolean, string, number | null>;

/**
 * Two further clients of a member, which keep opening sessions and repeat their commands much later. The careless client never
 * acknowledges a result.
 */
export class SessionCalls {
  /** Set if a command has got a wrong result. */
  wrong: string | undefined;
  readonly #member: Member;
  readonly #random: Random;
  readonly #sessions: Map<boolean, Session<Command, boolean>> = new Map();
  readonly #repetitions: ((wait: Wait) => Promise<void>)[] = [];

  constructor(member: Member, random: Random) {
    this.#member = member;
    this.#random = random;
  }

  /** Repeats an earlier command, and proposes a new one. Both may fail. */
  call(wait: Wait): void {
    const repeat = this.#repetitions.at(-this.#random.between(1, repeatedMax));
    repeat?.(wait).catch(() => {});
    const isCareless = this.#random.float() < 0.5;
    this.#propose(isCareless, wait).catch(() => this.#sessions.delete(isCareless));
  }

  async #propose(isCareless: boolean, wait: Wait): Promise<void> {
    const session = this.#sessions.get(isCareless) ?? (await this.#member.openSession(wait));
    this.#sessions.set(isCareless, session);
    const number = this.#repetitions.length + 1;
    // No other command has this value. A comparison with 0 fails, so that the results differ.
    const succeeds = this.#random.float() < 0.5;
    const command = {
      key: "sessions",
      value: -(10_000 * (session.id % 2 ** 36) + number),
      ...(!succeeds && { from: 0 }),
    };
    const judge = (result: boolean): void => {
      if (result !== succeeds)
        this.wrong = `a command of session ${session.id} has got the result of another`;
    };
    if (isCareless) {
      const once = { session: session.id, sequence: number, answered: 0 };
      const send = (wait: Wait): Promise<void> =>
        this.#member.propose(command, { ...wait, once }).then(judge);
      this.#repetitions.push(send);
      return send(wait);
    }
    const result = session.propose(command, wait);
    const { sequence } = session;
    this.#repetitions.push((wait) => session.retry(sequence, command, wait).then(judge));
    judge(await result);
  }
}
