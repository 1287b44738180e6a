import type { LoggedCommand, Outcome } from "@coterie/state-machine";
import { checkedVersion, commandBytes, sessionLimits } from "@coterie/state-machine/internal";
import type { SessionLimits } from "../../gen/log.ts";
import type { SharedTimer } from "../../groups/shared-timer.ts";
import { Checks, type ProposeOptions } from "../../options.ts";
import { uniqueId } from "../../unique-id.ts";
import type { Opened } from "../open.ts";
import type { Agreement } from "../repair/agreement.ts";
import type { Proposer } from "./proposer.ts";
import { Session } from "./session.ts";

type OpenedMember<Command, Result> = Omit<Opened<unknown, Command, Result, never, unknown>, "channel">;

export interface CommandsParts<Result> {
  readonly agreement: Pick<Agreement, "allCan" | "isWithinFloor">;
  /** Adds an entry to the log, and resolves once this member has applied it. */
  readonly submit: (command: LoggedCommand, options: ProposeOptions) => Promise<Outcome<Result>>;
  readonly proposer: Pick<Proposer<Result>, "busy" | "timedOut">;
}

/** Turns the commands and sessions of a member's callers into entries, and the outcomes of these entries into results. */
export class Commands<Command, Result> {
  readonly #opened: OpenedMember<Command, Result>;
  readonly #parts: CommandsParts<Result>;
  readonly #checks: Checks;
  readonly #sessionLimits: SessionLimits;
  #isEndingSessions = false;

  constructor(opened: OpenedMember<Command, Result>, parts: CommandsParts<Result>) {
    this.#opened = opened;
    this.#parts = parts;
    this.#checks = new Checks(opened.protocol.errors);
    this.#sessionLimits = sessionLimits(opened.options.sessions);
  }

  propose(command: Command, options: ProposeOptions): Promise<Result> {
    try {
      const { stateMachine } = this.#opened.options;
      const bytes = this.#encode(command);
      const { OptionError } = this.#opened.protocol.errors;
      return this.#propose(bytes, options, checkedVersion(stateMachine.versionOf?.(command), OptionError));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #encode(command: Command): Uint8Array {
    const { options, protocol } = this.#opened;
    return commandBytes(options.stateMachine.commands, command, protocol.errors.OptionError);
  }

  /** `known` is the version of the command. Without it, the command must be decoded. */
  async #propose(encoded: Uint8Array, given: ProposeOptions, known?: number): Promise<Result> {
    let command = encoded;
    let options = given;
    const { once } = options;
    if (once) this.#checks.once(once);
    const version = known ?? this.#opened.replica.versionOf(command);
    const isNew = version > this.#opened.replica.level;
    // Without a wait, later commands cannot overtake this one.
    if (isNew && this.#parts.agreement.isWithinFloor(version)) options = { ...options, raisesTo: version };
    else if (isNew) {
      // The codec may have returned the caller's own bytes, which can change during the wait.
      command = new Uint8Array(encoded);
      const { timeoutMs = this.#opened.limits.timeoutMs } = options;
      options = {
        ...options,
        raisesTo: version,
        timeoutMs: await this.#parts.agreement.allCan(version, options, timeoutMs),
      };
    }
    const logged: LoggedCommand = once ? { kind: "once", ...once, command } : { kind: "plain", command };
    this.#limitAnswers(options);
    const outcome = await this.#parts.submit(logged, options);
    this.#limitAnswers(options);
    if (outcome.type === "refused") throw outcome.error;
    if (outcome.type !== "result") throw new TypeError(`a command was answered by ${outcome.type}`);
    return outcome.result;
  }

  /** The sessions end through the log, so members need not agree on the limit. After an error, the next command tries again. */
  #limitAnswers({ answerBytesMax }: ProposeOptions): void {
    if (answerBytesMax === undefined || this.#isEndingSessions) return;
    const sessions = this.#opened.replica.sessionsBeyond(answerBytesMax);
    if (sessions === undefined) return;
    this.#isEndingSessions = true;
    const endings = sessions.map(async (session) => this.#parts.submit({ kind: "close", session }, {}));
    void Promise.allSettled(endings).then(() => {
      this.#isEndingSessions = false;
    });
  }

  async openSession(options: ProposeOptions): Promise<Session<Command, Result>> {
    const { host, limits, replica } = this.#opened;
    const opening = { session: uniqueId(host), limits: this.#sessionLimits };
    const outcome = await this.#parts.submit({ kind: "open", ...opening }, options);
    if (outcome.type !== "session") throw new TypeError(`opening a session was answered by ${outcome.type}`);
    const { proposer } = this.#parts;
    return new Session(outcome.session, {
      encode: (command) => this.#encode(command),
      propose: (command, proposeOptions) => this.#propose(command, proposeOptions),
      close: async (session) => void (await this.#parts.submit({ kind: "close", session }, {})),
      // The timer that groups share ends with them, but a session's calls on a closed member must still end.
      clock: (host.clock as Partial<SharedTimer>).lasting ?? host.clock,
      limits,
      // A later session may bring other limits.
      get answersMax() {
        return replica.answersMax;
      },
      busy: (what) => proposer.busy(what),
      timedOut: (timeoutMs, mayCommit = false) => proposer.timedOut(timeoutMs, mayCommit),
    });
  }
}
