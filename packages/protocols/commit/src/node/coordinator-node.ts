import {
  BusyError,
  type Driver,
  drive,
  Events,
  type Host,
  StoppedError,
  TimeoutError,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, OptionError } from "@coterie/options";
import type { Channel, NodeId, Wait } from "@coterie/ports";
import type { CommitCore } from "../core/commit-core.ts";
import type { OwnEffect, StepState } from "../core/effects.ts";
import { getOrCreate } from "../core/maps.ts";
import type { AbortReason, Ending } from "../core/outcome.ts";
import { originOf, type TransactionId } from "../core/transaction-id.ts";
import type { InDoubt } from "../core/two-phase/participants-core.ts";
import { EndedError } from "../errors.ts";
import type { LogRecord, Message } from "../gen/commit.ts";
import {
  type CoordinatorOptions,
  chooseTransactionOptions,
  type DecisionLog,
  type TransactionLimits,
  type TransactionOptions,
} from "../options.ts";
import type { Participant } from "../participants/participant.ts";
import { reporterOf } from "../participants/waits.ts";
import { commitDescription, oldestDoubtMetric } from "./commit-metrics.ts";
import { type Coordinator, type CoordinatorEvents, eventNames, type Outcome } from "./coordinator.ts";
import type { CoordinatorLog } from "./coordinator-log.ts";
import { withCrashPoints } from "./crash-points.ts";
import { DeadlockWatch } from "./deadlock-watch.ts";
import type { DecisionGap } from "./decision-gap.ts";
import { byHand, DoubtReports } from "./doubt-reports.ts";
import { type Commits, EarlyAnswers } from "./early-answers.ts";
import { LogQuestions } from "./log-questions.ts";
import { Operations } from "./operations.ts";
import { Retries } from "./retries/retries.ts";
import { type Operate, RunningTransaction, type WorkFunction } from "./running-transaction.ts";
import { Subordinate, subordinateName } from "./subordinate.ts";
import { isConflict, TaskRunner } from "./task-runner.ts";
import { Totals } from "./totals.ts";

type AttemptWork<Result> = (attempt: RunningTransaction) => Result | Promise<Result>;

interface NodeParts {
  readonly core: CommitCore;
  readonly channel: Channel<Message>;
  readonly log: CoordinatorLog;
  readonly incarnation: number;
  /** The replicated log with decisions, if this node is a member of it. */
  readonly decisionLog: DecisionLog | undefined;
  readonly gap: DecisionGap | undefined;
}

export class CoordinatorNode implements Coordinator {
  readonly id: NodeId;
  readonly earlyAnswers: EarlyAnswers;
  readonly #host: Host;
  readonly #options: Chosen<CoordinatorOptions>;
  readonly #core: CommitCore;
  readonly #log: CoordinatorLog;
  readonly #waiting: Waiting<Ending>;
  readonly #participants: ReadonlyMap<string, Participant>;
  readonly #subordinate: Subordinate;
  readonly #tasks: TaskRunner;
  /** Results of the first calls to participants; undefined once the node has started. */
  #firstAttempts: Promise<void>[] | undefined = [];
  readonly #operations: Operations;
  readonly #deadlocks: DeadlockWatch;
  readonly #driver: Driver;
  readonly #events: Events<CoordinatorEvents> = new Events(eventNames);
  /** Open transactions with a key. A second call with the same key waits for the same outcome. */
  readonly #byKey: Map<string, Promise<Outcome<unknown>>> = new Map();
  readonly #totals: Totals = new Totals();
  readonly #decisionLog: DecisionLog | undefined;
  readonly #questions: LogQuestions;
  readonly #retries: Retries;
  readonly #doubts: DoubtReports;
  /** Transactions of this node's participants that only an operator can end. */
  readonly #unanswerable: Set<TransactionId> = new Set();
  /** The errors of failed votes on this node, by participant, until this coordinator has ended their transaction. */
  readonly #refusals: Map<TransactionId, Map<string, unknown>> = new Map();
  /** Calls of `decide` that wait for their participant. */
  readonly #deciding: Set<Pick<InDoubt, "participant" | "transaction"> & { resolve(): void }> = new Set();
  #closing: Promise<void> | undefined;
  #hasStopped = false;
  /** Set while closing waits for transactions. */
  #changed: (() => void) | undefined;

  constructor(
    host: Host,
    options: Chosen<CoordinatorOptions>,
    { core, channel, log, incarnation, decisionLog, gap }: NodeParts,
  ) {
    this.id = host.id;
    this.#host = host;
    this.#options = options;
    this.#core = core;
    this.#log = log;
    this.#waiting = new Waiting(host.clock);
    this.#decisionLog = decisionLog;
    this.#questions = new LogQuestions(core, gap, () => this.#driver.touch());
    this.#retries = new Retries(host.clock);
    this.#doubts = new DoubtReports(host, () => core.participants.inDoubt());
    this.#subordinate = new Subordinate({
      core: core.coordinator,
      now: () => host.clock.now(),
      operate: (id, target, operation, spans) =>
        this.#operations.perform(id, target, operation, host.clock.now() + options.timeoutMs, spans),
      waitsOf: (request) => this.#operations.waitsOf(request),
      validateReads: (id) => this.#operations.validateReads(id, host.clock.now() + options.timeoutMs),
      touch: () => this.#driver.touch(),
      promises: log.promises.values(),
      undelivered: log.commits.values(),
    });
    const participants: readonly Participant[] = [...options.participants, this.#subordinate];
    this.#participants = new Map(participants.map((participant) => [participant.name, participant]));
    this.earlyAnswers = new EarlyAnswers(host, this.#participants);
    this.#tasks = new TaskRunner({
      host,
      participants: this.#participants,
      core: core.participants,
      touch: () => this.#driver.touch(),
      trouble: (participant, transaction, error) => {
        if (transaction !== undefined && core.participants.isConfirming(participant, transaction))
          this.#doubts.unconfirmed(transaction, participant, error);
        if (transaction !== undefined)
          this.earlyAnswers.failWaitersIfRepeated(transaction, participant, error);
        this.#resolveDecide(participant, transaction);
        this.#events.emit("trouble", { participant, transaction, error });
      },
      refused: (participant, transaction, error) => {
        if (core.coordinator.isVoting(transaction))
          getOrCreate(this.#refusals, transaction, () => new Map()).set(participant, error);
      },
    });
    this.#operations = new Operations({
      host,
      core,
      incarnation,
      resendIntervalMs: options.resendIntervalMs,
      participants: this.#participants,
      lastErrorOf: (name) => this.#tasks.lastErrors.get(name),
      touch: () => this.#driver.touch(),
    });
    this.#deadlocks = new DeadlockWatch(host, this.#operations);
    this.#driver = drive<Message, LogRecord, OwnEffect>(host, {
      name: "commit",
      core,
      channel: withCrashPoints(host, channel),
      persist: (records) => log.append(records),
      perform: (effect) => this.#perform(effect),
      metrics: () => this.metrics(),
      description: {
        ...commitDescription,
        more: (add) =>
          add(
            oldestDoubtMetric,
            [...core.participants.inDoubt(true)].reduce(
              (ms, { since }) => Math.max(ms, Math.round(host.clock.now() - since)),
              0,
            ) / 1_000,
          ),
      },
      stopped: (error) => this.#stop(error),
    });
  }

  /** Resolves once `recover` of every participant that is not shared has succeeded or failed for the first time. */
  async firstAttempts(): Promise<void> {
    // The driver starts the core's first tasks at the end of this event loop turn.
    await Promise.resolve();
    const attempts = this.#firstAttempts ?? [];
    this.#firstAttempts = undefined;
    await Promise.all(attempts);
  }

  // --- Transactions --------------------------------------------------------------------------------------------------

  async transaction<Result>(
    work: WorkFunction<Result>,
    options: TransactionOptions = {},
  ): Promise<Outcome<Result>> {
    const limits = chooseTransactionOptions(options, this.#options.timeoutMs);
    if (typeof work !== "function")
      throw new OptionError("transaction expects a function that does the work.");
    // An earlier call with the same key may have committed.
    if (limits.key !== "") this.#driver.demandRunning();
    if (this.#hasStopped) throw new StoppedError(undefined, { cause: this.#host.failed.reason });
    if (this.#closing !== undefined) throw closed();
    limits.signal?.throwIfAborted();
    const { key } = limits;
    if (key === "") return this.#retry(work, limits);
    const underWay = this.#byKey.get(key) ?? this.#outcomeOf(key);
    if (underWay !== undefined) return underWay as Promise<Outcome<Result>>;
    const outcome = this.#retry(work, limits).finally(() => this.#byKey.delete(key));
    this.#byKey.set(key, outcome);
    return outcome;
  }

  /** If an earlier transaction with this key was committed, returns its outcome as far as it is known. */
  #outcomeOf(key: string): Promise<Outcome<unknown>> | undefined {
    const transaction = this.#log.keyed(key);
    if (transaction === undefined) return undefined;
    const ending = this.#core.coordinator.giveUp(transaction, "timeout") ?? {
      status: "committed",
      transaction,
      unfinished: [],
      heuristic: [],
    };
    return Promise.resolve(withResult(ending, undefined));
  }

  /** Retries after conflicts. Each attempt keeps the age of the first attempt, so that the transaction eventually wins. */
  #retry<Result>(work: WorkFunction<Result>, limits: TransactionLimits): Promise<Outcome<Result>> {
    const { clock } = this.#host;
    const startedAt = Math.max(0, Math.floor(clock.wall()));
    const deadline = clock.now() + limits.timeoutMs;
    const unseen = this.earlyAnswers.unconfirmed();
    return this.#retries.run(work, limits, deadline, (next) =>
      this.#attempt(next, limits, startedAt, deadline, unseen),
    );
  }

  async #attempt<Result>(
    work: AttemptWork<Result>,
    { key, signal, timeoutMs, answer }: TransactionLimits,
    startedAt: number,
    deadline: number,
    unseen: Commits | undefined,
  ): Promise<Outcome<Result>> {
    const { clock } = this.#host;
    const { coordinator } = this.#core;
    const { transactionsMax } = this.#options;
    if (coordinator.size >= transactionsMax)
      throw new BusyError(
        `The limit of ${transactionsMax} open transactions is reached. Wait for some to end, or raise transactionsMax.`,
      );
    const id = coordinator.begin(key, startedAt, clock.now());
    const operations = this.#operations;
    let operate: Operate = (target, operation) =>
      this.#deadlocks.watch(
        running,
        operations.siteOf(target),
        deadline,
        operations.perform(id, target, operation, deadline),
      );
    if (answer === "decided") operate = this.earlyAnswers.noteDatabases(id, deadline, operate);
    const end = unseen && Promise.withResolvers<void>();
    if (unseen && end)
      operate = this.earlyAnswers.delayOperations(id, unseen, deadline, end.promise, operate);
    const running: RunningTransaction = new RunningTransaction(id, operate);
    let ending: Ending | undefined;
    const giveUp = (reason: AbortReason, error: Error): Error => {
      ending = coordinator.giveUp(id, reason, error);
      this.#driver.touch();
      return error;
    };
    const ended = this.#waiting.wait(originOf(id)!.serial, { signal }, Math.max(0, deadline - clock.now()), {
      timedOut: () => giveUp("timeout", late(timeoutMs, this.earlyAnswers.awaitedBy(id))),
      aborted: () => void giveUp("signal", signal?.reason),
    });
    const result = this.#run(work, running, deadline, answer === "decided");
    try {
      ending = await ended;
    } catch (error) {
      // After a timeout, `ending` is the outcome that was known at that time. If it is undefined, the node has stopped.
      ending ??= coordinator.giveUp(id, "stopped", error);
    }
    running.end(ending?.status === "committed" ? this.#host : undefined);
    end?.resolve();
    if (answer === "decided") this.earlyAnswers.forgetUnlessDecided(id);
    ending ??= { status: "in-doubt", transaction: id, reason: "The transaction was being decided." };
    return withResult(ending, ending.status === "committed" ? await result : undefined);
  }

  /** Runs the work function, then asks for the votes. Resolves with the work's result; never rejects. */
  async #run<Result>(
    work: AttemptWork<Result>,
    running: RunningTransaction,
    deadline: number,
    resolveEarly: boolean,
  ): Promise<Result | undefined> {
    const { coordinator } = this.#core;
    const { id } = running;
    const { clock } = this.#host;
    // Acceptors need some time to end a transaction, so they are asked before the caller's time is up.
    const terminateAt = clock.now() + (deadline - clock.now()) * votesShare;
    let result: Result | undefined;
    let thrown: { readonly error: unknown } | undefined;
    try {
      result = await work(running);
    } catch (error) {
      thrown = { error };
    }
    // The function may have thrown because of a value that was outdated.
    const mustValidate =
      thrown !== undefined && running.failure === undefined && coordinator.validators(id).length > 0;
    const invalid = mustValidate ? await this.#operations.validateReads(id, deadline) : undefined;
    const conclude = (): void => {
      const failed = running.failure;
      const failure = mustValidate
        ? invalid
        : failed && { site: this.#operations.siteOf(failed.target), error: failed.error };
      // The lease of a local operation ends at the deadline too, and its timer may fire before that of the timeout.
      const isLate = failure?.site.node === this.#host.id && clock.now() >= deadline;
      if (isLate && !this.#core.participants.isWorking(failure.site.name, id)) return;
      if (failure !== undefined)
        coordinator.giveUp(
          id,
          isConflict(failure.error) ? "conflict" : "refused",
          failure.error,
          failure.site,
        );
      else if (thrown !== undefined) coordinator.giveUp(id, "thrown", thrown.error);
      else this.#totals.count(coordinator.commit(id, clock.now(), terminateAt, resolveEarly));
      this.#driver.touch();
    };
    if (thrown === undefined) await running.whenIdle(this.#host.clock, conclude);
    else conclude();
    return result;
  }

  // --- Effects of the core -------------------------------------------------------------------------------------------

  #perform(effect: OwnEffect): void {
    const now = this.#host.clock.now();
    switch (effect.type) {
      case "decided":
        return this.#core.coordinator.decided(effect.transaction, now);
      case "promised":
        return this.#subordinate.promised(effect.transaction, effect.readOnly);
      case "ended":
        return this.#ended(this.#withCause(effect.ending));
      case "commit-alone":
        return void this.#commitAlone(effect);
      case "task": {
        const done = this.#tasks.run(effect.name, effect.task);
        if (this.#participants.get(effect.name)?.shared)
          return this.#operations.firstRecoveries.noteAttempt(effect.name, done);
        return void this.#firstAttempts?.push(done);
      }
      case "decide":
        return void this.#questions.decide(this.#decisionLog!, effect);
      case "look-up":
        return void this.#questions.lookUp(this.#decisionLog!, effect);
      case "tell-age":
        return void this.#questions.tellAge(effect);
      case "forced":
        return this.#core.participants.forced(effect.name, effect.transaction);
      case "damage":
        // A gateway only passes on the damage that the participant's own node has reported.
        if (effect.name === subordinateName && !effect.isForced) return;
        this.#totals.count("damage");
        // The task runner has warned of lost changes.
        if (effect.isForced) this.#doubts.contradicted(effect.transaction, effect.name, effect.commit);
        return this.#events.emit("damage", {
          participant: effect.name,
          transaction: effect.transaction,
          decision: effect.commit ? "commit" : "abort",
        });
      case "unanswerable":
        if (effect.site.node === this.id) this.#unanswerable.add(effect.transaction);
        if (!effect.isForced) this.#doubts.unanswerable(effect.transaction, effect.site.node, effect.cause);
        return this.#events.emit("unanswerable", {
          transaction: effect.transaction,
          participant: effect.site,
        });
    }
  }

  /** Called when a transaction's state changes at this node's coordinator or at one of its participants. */
  step(transaction: TransactionId, state: StepState, participant?: string): void {
    if (state === "prepared") this.#doubts.watch();
    if (state === "forcing") this.#unanswerable.delete(transaction);
    if (state === "forced") this.#resolveDecide(participant, transaction);
    if (participant !== undefined && released.has(state))
      this.#operations.admission.leave(transaction, participant);
    this.#changed?.();
    if (this.#events.count("step") === 0) return;
    const at = this.#host.clock.wall();
    this.#events.emit("step", { transaction, node: this.id, participant, state, at });
  }

  /** A vote is a message even within a node, so the core has only the text of the participant's error. */
  #withCause(ending: Ending): Ending {
    const errors = this.#refusals.get(ending.transaction);
    if (errors === undefined) return ending;
    this.#refusals.delete(ending.transaction);
    if (ending.status !== "aborted" || ending.participant?.node !== this.id) return ending;
    const cause = errors.get(ending.participant.name);
    return cause === undefined
      ? ending
      : { ...ending, error: new Error((ending.error as Error).message, { cause }) };
  }

  #ended(ending: Ending): void {
    this.step(ending.transaction, ending.status);
    if (this.#subordinate.ended(ending)) return;
    this.#totals.count(ending.status);
    this.#waiting.answer(originOf(ending.transaction)!.serial, ending);
    this.#events.emit("ended", ending);
  }

  async #commitAlone(effect: Extract<OwnEffect, { type: "commit-alone" }>): Promise<void> {
    const { name, transaction, operations } = effect;
    const { coordinator, participants } = this.#core;
    let refusal: { reason: AbortReason; error: unknown } | undefined;
    if (participants.commitAlone(name, transaction, operations)) {
      try {
        this.#host.reach("commit:alone");
        await this.#participants.get(name)!.commitAlone!(transaction);
        this.#host.reach("commit:alone-done");
      } catch (error) {
        refusal = { reason: isConflict(error) ? "conflict" : "refused", error };
      }
      participants.committedAlone(name, transaction, refusal === undefined, this.#host.clock.now());
    } else refusal = { reason: "refused", error: new EndedError(transaction, name) };
    coordinator.decidedAlone(transaction, refusal);
    this.#driver.touch();
  }

  // --- Operators -----------------------------------------------------------------------------------------------------

  inDoubt(): readonly (InDoubt & { readonly forMs: number })[] {
    const now = this.#host.clock.now();
    return [...this.#core.participants.inDoubt()].map((doubt) => ({ ...doubt, forMs: now - doubt.since }));
  }

  async decide(
    { participant, transaction }: Pick<InDoubt, "participant" | "transaction">,
    decision: "commit" | "abort",
  ): Promise<void> {
    if (decision !== "commit" && decision !== "abort")
      throw new OptionError(`The decision must be commit or abort, not ${String(decision)}.`);
    const { participants } = this.#core;
    const commit = decision === "commit";
    if (
      !participants.force(participant, transaction, commit) &&
      !participants.hasDecision(participant, transaction, commit)
    )
      throw new OptionError(
        `${participant} is not in doubt about ${transaction}. Call inDoubt() for the transactions that are, and skip those with forcedTo.`,
      );
    this.#driver.touch();
    if (this.#hasStopped || !participants.isForcing(participant, transaction)) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const call = { participant, transaction, resolve };
    const cancel = this.#host.clock.wake(this.#host.clock.now() + decideMs, resolve);
    this.#deciding.add(call);
    await promise;
    this.#deciding.delete(call);
    cancel();
  }

  #resolveDecide(participant: string | undefined, transaction: TransactionId | undefined): void {
    for (const call of this.#deciding)
      if (call.participant === participant && call.transaction === transaction) call.resolve();
  }

  async addVoter(id: NodeId, address?: string, wait?: Wait): Promise<void> {
    await this.#logWith("addVoter").addVoter(id, address, wait);
  }

  async removeVoter(id: NodeId, wait?: Wait): Promise<void> {
    await this.#logWith("removeVoter").removeVoter(id, wait);
  }

  #logWith(method: "addVoter" | "removeVoter"): Pick<CoordinatorNode, typeof method> {
    const log = this.#decisionLog as Pick<CoordinatorNode, typeof method> | undefined;
    if (log?.[method] !== undefined) return log;
    throw new OptionError(
      `Call ${method} on a voter of termination: "replicated", whose log has that method, such as createRaft.`,
    );
  }

  on<Name extends keyof CoordinatorEvents>(
    name: Name,
    listener: (event: CoordinatorEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      open: this.#core.coordinator.size,
      undelivered: this.#core.coordinator.undelivered,
      in_doubt: [...this.#core.participants.inDoubt(true)].length,
      ...this.#totals.metrics,
    };
  }

  #stop(error: StoppedError): void {
    this.#hasStopped = true;
    this.#changed?.();
    for (const call of this.#deciding) call.resolve();
    this.#doubts.stop();
    this.#retries.stop();
    this.#tasks.stop();
    this.earlyAnswers.stop();
    this.#deadlocks.stop();
    this.#operations[Symbol.dispose]();
    this.#waiting.refuseAll(() => error);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Aborts what is undecided, and waits for the participants to carry out all decisions. */
  async #drain(): Promise<void> {
    const { clock } = this.#host;
    const { coordinator, participants } = this.#core;
    const { voters, acceptors, resendIntervalMs } = this.#options;
    const began = clock.now();
    this.#retries.stop();
    this.#operations.close();
    coordinator.giveUpAll(closed());
    participants.abandonWork(began);
    this.#driver.touch();
    // The driver sends the decisions at the end of this turn.
    await Promise.resolve();
    // Other nodes that close at the same time need this node's vote for their last decisions.
    const isNeeded = this.#decisionLog
      ? voters.length !== 1
      : acceptors.length > 1 && acceptors.includes(this.id);
    const earliest = began + (isNeeded ? 2 * resendIntervalMs : 0);
    const isDone = (): boolean =>
      clock.now() >= earliest &&
      coordinator.size === 0 &&
      participants.unfinished.every((id) => this.#unanswerable.has(id));
    while (!this.#hasStopped && !isDone() && clock.now() < began + closeMs) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#changed = resolve;
      // The last confirmation of a transaction whose caller has its outcome is not a step.
      const cancel = clock.wake(clock.now() + closeCheckMs, resolve);
      await promise;
      cancel();
      await Promise.resolve();
    }
  }

  async #close(): Promise<void> {
    if (!this.#hasStopped) await this.#drain();
    const [left] = [...this.#core.participants.unfinished, ...this.#core.coordinator.ids];
    if (left !== undefined)
      this.#host.warn(
        `Node ${this.id} closes with unfinished transactions, such as ${left}. They may stay prepared and in doubt, with their locks. Start the node again with its folder. If they remain, ${byHand(this.id)}`,
      );
    if (!this.#hasStopped) this.#log.appendLast(this.#host, this.#core.takeDeferred());
    this.#driver[Symbol.dispose]();
    // Work is left if the host has stopped first. Aborting it returns database connections to their pool.
    const unprepared = [...this.#core.participants.unprepared()];
    await Promise.allSettled(
      unprepared.map(({ name, transaction }) => this.#participants.get(name)!.abort(transaction)),
    );
    // A pool does not end while a connection is in use.
    for (const id of this.#core.participants.unfinished)
      for (const participant of this.#participants.values()) reporterOf(participant)?.disconnect?.(id);
    await this.#decisionLog?.[Symbol.asyncDispose]();
    await this.#log[Symbol.asyncDispose]();
  }
}

/** The longest time that closing waits for participants and decisions. */
const closeMs = 10_000;
const closeCheckMs = 50;
/** The longest time that `decide` waits for its participant. */
const decideMs = 10_000;

/** The states in which a transaction no longer has a connection at a participant. */
const released: ReadonlySet<StepState> = new Set(["committed", "aborted", "read-only", "forced"]);

function closed(): StoppedError {
  return new StoppedError("The coordinator was closed.");
}

/** Fraction of a transaction's time limit after which the transaction stops waiting for votes. */
const votesShare = 2 / 3;

function late(timeoutMs: number, awaited: string | undefined): TimeoutError {
  const cause = awaited
    ? ` It waited for ${awaited} to confirm an earlier commit with answer: "decided".`
    : "";
  return new TimeoutError(
    `The transaction was not decided within ${Math.round(timeoutMs)} ms. Check that every participant is running, or raise timeoutMs.${cause}`,
  );
}

function withResult<Result>(ending: Ending, result: Result | undefined): Outcome<Result> {
  return ending.status === "committed" ? { ...ending, result } : ending;
}
