import { Waiting } from "@coterie/node-kit";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import type { Digest } from "../../gen/log.ts";
import { inGroup } from "../../protocol.ts";
import type { OpenedLog } from "../open.ts";
import { isComplete, type Verdict } from "./comparison.ts";
import type { StoredDigests } from "./stored-digests.ts";

export interface DoubtParts {
  readonly stored: StoredDigests;
  /** Asks the other members for their digests, and judges them again. */
  readonly ask: () => void;
  readonly leader: () => NodeId | null;
  /** Called when the member begins to refuse calls. */
  readonly refuses: (error: Error) => void;
}

/**
 * Why a member does not fetch the state of most voters. `code`: it may run other code than they do, so their state may lack the
 * effect of a command. `repairs`: it has fetched their state too often.
 */
export type Hindrance = "code" | "repairs";

/** What a member knows of a difference beyond the verdict. */
export interface Finding {
  /** Names the parts of the state that differ, or is empty. */
  readonly fields: string;
  readonly hasOwnResults: boolean;
  readonly hindrance: Hindrance | undefined;
}

interface Difference extends Partial<Finding> {
  readonly index: number;
  readonly members: readonly NodeId[];
  /** Undefined after a restart or a repair. */
  own?: Digest | undefined;
  /** Whether no report is missing. A later sample, which may miss the difference, then settles nothing. */
  isCertain: boolean;
  isRefusing: boolean;
  /** Set if most voters have one other state, which this member does not fetch. */
  majority?: readonly NodeId[] | undefined;
}

/** The reports that settle a difference get this long to arrive. Later, the member asks for them this often. */
const askEveryMs = 1_000;

/** A difference between this member's state and another, which no majority has settled. The member refuses calls meanwhile. */
export class Doubt {
  readonly #opened: OpenedLog;
  readonly #parts: DoubtParts;
  readonly #choosing: Waiting<void>;
  #difference: Difference | undefined;
  #cancel: Cancel | undefined;
  #choices = 0;

  constructor(opened: OpenedLog, parts: DoubtParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#choosing = new Waiting(opened.host.clock);
    const index = parts.stored.doubtedAt;
    if (index === 0 || opened.options.divergence === "warn") return;
    this.#difference = { index, members: [], isCertain: false, isRefusing: true };
    this.#askLater();
  }

  get difference(): Readonly<Difference> | undefined {
    return this.#difference;
  }

  get isRefusing(): boolean {
    return this.#difference?.isRefusing === true;
  }

  /** Whether a caller waits for the others to take this member's state. */
  get isChosen(): boolean {
    return this.#choosing.size > 0;
  }

  refusal(): Error {
    const { protocol, options, host } = this.#opened;
    const { index, members, majority, hindrance, fields } = this.#difference!;
    const others = members.length > 0 ? members.join(", ") : "another member";
    const where = fields ? ` in ${fields}` : "";
    const wayOut = waysOut[(majority && hindrance) || "split"];
    const text = `After entry ${index}, the state of group ${options.group} on ${host.id} differs from that of ${others}${where}, so this member refuses calls. ${wayOut} ${causes}`;
    return new protocol.errors.DivergedError(options.group, index, members, text);
  }

  /** Called for each verdict in which a voter differs, and this member's state has no majority. */
  raise(own: Digest, { type, differing, majority }: Verdict, finding: Finding): void {
    const known = this.#difference;
    const isCertain = type !== "open" && !this.isChosen;
    if (known?.own && (known.index > own.index || (known.isCertain && !isCertain))) return;
    const isRefusing = this.isRefusing;
    this.#difference = {
      index: own.index,
      members: differing,
      own,
      isCertain,
      isRefusing,
      majority,
      ...finding,
    };
    if (isRefusing && finding.hasOwnResults) this.#parts.stored.doubt(this.#parts.stored.doubtedAt, true);
    if (isCertain) this.#refuse();
    this.#askLater();
  }

  /** Called when most voters have the state that `own` describes. Returns whether that ends a doubt. */
  settle(own: Digest): boolean {
    const known = this.#difference;
    if (!known || own.index < known.index) return false;
    const isAnswer = own.isWhole || own.index > known.index || own.scheme === known.own?.scheme;
    if (isComplete(own) || (isAnswer && !known.isCertain)) this.end();
    return this.#difference === undefined;
  }

  /** Called when the state is replaced by one that may have no majority yet. */
  replaced(): void {
    if (this.#difference)
      Object.assign(this.#difference, { own: undefined, isCertain: false, majority: undefined });
  }

  end(): void {
    this.#difference = undefined;
    this.#cancel?.();
    this.#cancel = undefined;
    this.#parts.stored.doubt(0);
    this.#choosing.answerUpTo(this.#choices, undefined);
  }

  /** Resolves once most voters have this member's state. */
  async choose(wait: Wait): Promise<void> {
    const { protocol, options, limits } = this.#opened;
    if (this.#difference === undefined) return;
    if (this.#difference.majority && this.#difference.hindrance !== "code") throw this.refusal();
    const { timeoutMs = limits.timeoutMs } = wait;
    const what = inGroup("The choice of a state", options.group);
    const timedOut = (): Error =>
      new protocol.errors.TimeoutError(what, timeoutMs, this.#parts.leader(), true);
    const chosen = this.#choosing.wait(++this.#choices, wait, timeoutMs, { timedOut });
    this.#difference.isCertain = false;
    this.#parts.ask();
    await chosen;
  }

  #refuse(): void {
    if (this.isRefusing) return;
    this.#difference!.isRefusing = true;
    this.#parts.stored.doubt(this.#difference!.index, this.#difference!.hasOwnResults);
    this.#parts.refuses(this.refusal());
  }

  #askLater(hasAsked = false): void {
    const { clock } = this.#opened.host;
    this.#cancel ??= clock.wake(clock.now() + askEveryMs, () => {
      this.#cancel = undefined;
      this.#askLater(true);
      if (hasAsked) this.#refuse();
      this.#parts.ask();
    });
  }

  stop(error: () => Error): void {
    this.#cancel?.();
    this.#choosing.refuseAll(error);
  }
}

export const causes =
  'Check that apply uses neither Date.now() (use at.time) nor Math.random(), that no query changes the state, and that no release has changed a command, or added one without raising version. See "Divergence" in docs/state-machines.md of @coterie/raft.';

const waysOut: Readonly<Record<Hindrance | "split", string>> = {
  code: "It keeps its state, because a command may have had another effect here than on the others. That happens if a release changes a command, or adds one without raising version and versionOf. If this member has the newer release and its effects must stay, stop sending that command, call chooseState() on this member, and finish the deployment. That replaces the other states, which exportSnapshot() can save first. Otherwise, restart this member with the others' release, and with an empty folder if it then still refuses or stops.",
  repairs:
    "It has fetched their state three times within an hour, and does so again after that hour or a restart.",
  split:
    "No state is known to have a majority, so start any voter that is down. If the states still differ, call chooseState() on the member whose state the others must take. exportSnapshot() saves a member's state first. If one machine's hardware is the cause, restart that member with an empty folder instead.",
};
