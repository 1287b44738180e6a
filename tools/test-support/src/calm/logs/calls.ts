// The calls of a log's calm world.
import type { About, Workload } from "../program.ts";
import type { Random, Use } from "../use.ts";
import { type Command, follower, groupsOf, type Log, type Node, type Session } from "./node.ts";

/** `add` returns the command's place, `count` the number of applied commands, and `list` their ids. */
export interface Call {
  readonly op: "add" | "count" | "list";
  readonly group: number;
  /** The call's place in the history, and the id of its command. */
  readonly id: number;
  readonly bytes?: number;
  readonly isUrgent?: boolean;
  /** A follower has no sessions, and ignores this. */
  readonly inSession?: boolean;
  /** Whether the caller passes the option `once`. */
  readonly isOnce?: boolean;
  /** The timeout of each attempt. */
  readonly timeoutMs?: number;
}

/** What the history does not tell about a command. */
export interface Proposal {
  readonly node: Node;
  readonly inSession: boolean;
  /** The commands of a world are numbered in the order of their first attempts. */
  readonly turn: number;
  attempts: number;
  /** Whether a retry has timed out with `mayCommit: false`, although the attempt before it may commit. */
  wasDenied?: boolean;
}

const mayCommit = (error: unknown): unknown => (error as { mayCommit?: boolean }).mayCommit;
export const isNamed = (error: unknown, ...names: string[]): boolean =>
  names.some((name) => (error as Error).name.endsWith(name));

/** The callers of one world. */
export class Calls implements Workload<Node, Call> {
  use: Use = { options: {} };
  readonly proposals: Map<Call, Proposal> = new Map();
  readonly #open: Set<Call> = new Set();
  /** The calls that were under way while a member was cut off or paused. */
  readonly inOutage: Set<Call> = new Set();
  /** The calls with a short timeout of their own. */
  readonly impatient: Set<Call> = new Set();
  #hasOutage = false;

  set hasOutage(value: boolean) {
    this.#hasOutage = value;
    for (const call of this.#open) this.inOutage.add(call);
  }

  draw(random: Random, { client, index: id, key = "k1", bytes = 0 }: About): Call {
    // Calls with the same key mostly meet in one group, and all groups get a turn.
    const group = (Number(key.slice(1)) + 3 * Math.floor(id / 64)) % groupsOf(this.use);
    if (random.between(0, client === 0 ? 9 : 2) === 0) return { op: "count", group, id };
    const { urgent, sessions } = this.use.traits ?? {};
    const inSession = sessions === "all" || (sessions === "some" && random.between(0, 1) === 0);
    return { op: "add", group, id, bytes, inSession, isUrgent: !!urgent && random.between(0, 9) === 0 };
  }

  async perform(node: Node, call: Call, wait: object): Promise<unknown> {
    this.#open.add(call);
    if (call.timeoutMs || "timeoutMs" in wait) this.impatient.add(call);
    if (this.#hasOutage) this.inOutage.add(call);
    try {
      return await this.#perform(node, call, wait);
    } finally {
      this.#open.delete(call);
    }
  }

  async #perform(node: Node, call: Call, wait: object): Promise<unknown> {
    const { op, id, bytes = 0, isUrgent = false, timeoutMs } = call;
    const log = node.logs[call.group]!;
    const own = timeoutMs === undefined ? {} : { timeoutMs };
    if (op !== "add") return log.read(op, wait);
    const session = call.inSession && node.host.id !== follower ? await sessionOf(node, log) : undefined;
    const proposal = { node, inSession: !!session, turn: this.proposals.size, attempts: 1 };
    this.proposals.set(call, proposal);
    const command = { id, padding: "x".repeat(bytes), isUrgent };
    if (session) return insist(session, command, proposal, { ...own, ...wait }, own);
    const once = call.isOnce ? { once: { session: 1, sequence: 1, answered: 0 } } : {};
    return log.propose(command, { ...own, ...wait, ...once });
  }

  hadNoEffect(error: unknown): boolean {
    return mayCommit(error) === false || isNamed(error, "OptionError");
  }

  get final(): { calls: Call[] } {
    return {
      calls: Array.from({ length: groupsOf(this.use) }, (_, group) => ({ op: "list", group, id: 0 })),
    };
  }
}

function sessionOf({ sessions }: Node, log: Log): Promise<Session> {
  if (!sessions.has(log)) {
    sessions.set(log, log.openSession());
    sessions.get(log)!.catch(() => sessions.delete(log));
  }
  return sessions.get(log)!;
}

/** Follows each timeout at once with the manual's retry. */
async function insist(
  session: Session,
  command: Command,
  proposal: Proposal,
  firstWait: object,
  laterWait: object,
): Promise<unknown> {
  let attempt = session.propose(command, firstWait);
  let { sequence } = session;
  for (let isRetry = false; ; proposal.attempts++) {
    try {
      return await attempt;
    } catch (error) {
      if (isRetry && mayCommit(error) === false) proposal.wasDenied = true;
      if (!isNamed(error, "TimeoutError", "OutcomeUnknownError")) throw error;
      isRetry = mayCommit(error) !== false;
      attempt = isRetry ? session.retry(sequence, command, laterWait) : session.propose(command, laterWait);
      if (!isRetry) sequence = session.sequence;
    }
  }
}
