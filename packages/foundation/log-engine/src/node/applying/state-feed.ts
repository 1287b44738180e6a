import { type Events, isError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Outcome } from "@coterie/state-machine";
import { isDamage } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { GroupError } from "../../errors.ts";
import type { Entry } from "../../gen/log.ts";
import { lacksFirstState } from "../../journal/first-state.ts";
import { tooOld } from "../../journal/required-version.ts";
import type { LogEvents } from "../../replicated-log.ts";
import type { Snapshots } from "../../snapshots/exchange.ts";
import type { SnapshotPolicy } from "../../snapshots/policy.ts";
import type { Digests } from "../digests/digests.ts";
import type { Opened } from "../open.ts";
import type { BackPressure } from "../proposals/back-pressure.ts";
import type { Proposer } from "../proposals/proposer.ts";
import type { Agreement } from "../repair/agreement.ts";
import type { Repair, RepairSource } from "../repair/repair.ts";
import type { Applier } from "./applier.ts";
import type { ApplyPause } from "./apply-pause.ts";

export interface FeedParts<Result> {
  readonly core: { applied(index: number): void; readonly inspection: { readonly leader: NodeId | null } };
  readonly events: Pick<Events<LogEvents>, "emit" | "count">;
  readonly applier: Applier;
  readonly pausing: ApplyPause;
  readonly proposer: Proposer<Result>;
  readonly snapshots: Snapshots;
  readonly agreement: Agreement;
  readonly digests: Digests | undefined;
  readonly policy: SnapshotPolicy;
  readonly repair: Repair;
  readonly pressure: BackPressure;
  /** Called when an entry that is not a command was applied. */
  readonly applied: (entry: Entry) => void;
  readonly touch: () => void;
  readonly isClosed: () => boolean;
  readonly fail: (error: Error) => void;
}

const none: readonly Entry[] = [];
/** With shorter commands, garbage collections are a small part of the work. */
const largeBytesMin = 8_192;

/** Passes committed entries and snapshots to the state, or to its repair. Tells the other parts what was applied. */
export class StateFeed<Message, Command, Result, Query, Answer> {
  /** How often a snapshot or a repair has replaced the state. */
  restores = 0;
  readonly #opened: Opened<Message, Command, Result, Query, Answer>;
  readonly #parts: FeedParts<Result>;
  /** The last index that the core has passed on, and the last slice until it is applied. */
  #passedIndex: number;
  #slice: readonly Entry[] = none;
  /** Whether a command or a snapshot has reached the state since the last event `applied`. */
  #hasChanged = false;

  constructor(opened: Opened<Message, Command, Result, Query, Answer>, parts: FeedParts<Result>) {
    this.#opened = opened;
    this.#parts = parts;
    this.#passedIndex = opened.durable.recovered.applied.index;
  }

  apply(entries: readonly Entry[]): void {
    const { repair, pausing } = this.#parts;
    this.#passedIndex = entries.at(-1)?.index ?? this.#passedIndex;
    if (repair.isActive) return repair.take(entries);
    this.#slice = entries;
    this.#parts.digests?.replay.begin();
    if (entries[0]?.index === 1) this.#begin(entries[0], entries);
    else pausing.apply(entries);
  }

  /** Applies the slice with the first entry, which has the state that the group began with. */
  #begin(first: Entry, entries: readonly Entry[]): void {
    const { pausing, applier, policy, repair, fail } = this.#parts;
    const { durable, replica, protocol, options } = this.#opened;
    const { firstState } = durable;
    // Otherwise each restart would take the first state from the program of that day. The snapshot must have no command.
    if (firstState && !replica.isOnDisk && entries.length === 1 && lacksFirstState(first)) policy.hurry(1);
    if (!firstState?.mayDiffer(first)) return pausing.apply(entries);
    const { GroupStateError, StateMachineError } = protocol.errors;
    pausing.restoring();
    pausing.apply(entries.slice(1));
    this.#hasChanged = true;
    applier
      .replace(() => firstState.adopt(first, true))
      .then(
        (isDone) => isDone && this.onApplied(first),
        (error: Error) => {
          if (isDamage(error) || repair.outlasts(error)) this.beginRepair(error);
          else if (error instanceof GroupStateError && firstState.mustFetch)
            this.beginRepair(new Error("The group began with another state than this program's."));
          else if (error instanceof GroupStateError || isDiskFull(error)) fail(error);
          else fail(new StateMachineError(options.group, "restored a snapshot up to", first, error));
        },
      );
  }

  beginRepair(error: Error, source?: RepairSource): void {
    const { isClosed, repair, fail, pausing, digests, snapshots, pressure } = this.#parts;
    if (isClosed()) return;
    if (isDiskFull(error) && !repair.outlasts(error)) return fail(error);
    const slice = this.#slice;
    this.#slice = none;
    if (!repair.isActive) {
      this.#opened.replica.suspend();
      this.#opened.durable.firstState?.forget();
      pausing.stop();
      pausing.restoring();
      digests?.replay.stop();
      digests?.forgetOwn(source === "own");
      snapshots.withdraw();
    }
    // A `StateMachineError` would tell the operator that the member has stopped.
    const reason = error instanceof GroupError && isError(error.cause) ? error.cause : error;
    repair.begin(reason, this.#passedIndex, slice, source);
    pressure.check();
  }

  onRepaired(held: readonly Entry[], proposals: readonly number[]): void {
    const { applier, proposer, pausing, policy, events } = this.#parts;
    const { index } = applier.position;
    this.restores++;
    proposer.unknown(proposals);
    if (held.length > 0) this.apply(held);
    pausing.done();
    policy.release();
    events.emit("restored", { index });
    this.#hasChanged = true;
    this.#reportChange();
  }

  restore(): void {
    const { core, fail, repair, proposer, pausing, applier, policy, events } = this.#parts;
    const { host, durable, options, protocol, replica, isWitness } = this.#opened;
    const snapshot = durable.snapshots.latest!;
    const refusal = isWitness
      ? undefined
      : tooOld(options.group, replica.readsVersion, snapshot.meta.version);
    if (refusal) return fail(refusal);
    durable.required.raise(snapshot.meta.version ?? 0);
    this.#passedIndex = snapshot.meta.index;
    this.#slice = none;
    if (repair.isActive) return repair.replaced(snapshot);
    this.restores++;
    this.#hasChanged = !isWitness;
    proposer.restored();
    let unread: { readonly error: unknown } | undefined;
    const read = async function* (): AsyncIterable<Uint8Array> {
      try {
        if (applier.position.index === 0) await durable.firstState?.yieldTo(snapshot);
        yield* snapshot.read(0);
      } catch (error) {
        unread = { error };
        throw error;
      }
    };
    const thrown = (error: Error): Error =>
      new protocol.errors.StateMachineError(options.group, "restored a snapshot up to", snapshot.meta, error);
    const peer = core.inspection.leader ?? undefined;
    pausing.restoring();
    applier.restore(snapshot.meta, read).then(
      (done) => {
        if (!done) return;
        this.#opened.replica.raise(snapshot.meta.version ?? 0);
        policy.release();
        const { group } = options;
        const { index } = snapshot.meta;
        host.info?.(`Node ${host.id} has installed a snapshot of group "${group}" up to entry ${index}.`, {
          event: "snapshot",
          group,
          peer,
          index,
        });
        events.emit("restored", { index });
      },
      (error: Error) => {
        if ((isDamage(error) && protocol.trustsMembers) || repair.outlasts(error)) this.beginRepair(error);
        else fail(unread || isDiskFull(error) ? error : thrown(error));
      },
    );
    this.#parts.digests?.installed(snapshot.meta.index);
  }

  /** A state machine cannot recognize the commands of its later versions, so the log names them. Throws `NewerDataError`. */
  raise(version: number): void {
    const { durable, options, replica } = this.#opened;
    durable.required.raise(version);
    const refusal = tooOld(options.group, replica.readsVersion, version);
    if (refusal) throw refusal;
    replica.raise(version);
  }

  onApplied(entry: Entry, outcome?: Outcome<unknown>): void {
    const { repair, applied, agreement, proposer } = this.#parts;
    // A repair applies entries that the protocol has already seen.
    const isRepeated = repair.isActive;
    if (entry.data.length >= largeBytesMin) this.#noteLarge(entry);
    if (outcome !== undefined) {
      this.#hasChanged = true;
      this.#parts.policy.commanded(entry.index);
    }
    if (outcome === undefined) {
      if (isRepeated) return;
      applied(entry);
      agreement.askEarly();
    } else if (entry.origin === this.#opened.host.id) proposer.answer(entry.id, outcome as Outcome<Result>);
    else proposer.passed(entry.data.length);
    if (!isRepeated) this.#parts.digests?.applied(entry);
  }

  /** A command takes one buffer in the log and one in the state machine. Its proposer also has the caller's buffer. */
  #noteLarge({ data, origin }: Entry): void {
    const { host } = this.#opened;
    host.noteLargeBuffers?.(data.length * (origin === host.id ? 3 : 2));
  }

  onDone(index: number): void {
    const { repair, core, proposer, touch, policy, pausing } = this.#parts;
    this.#opened.durable.required.raise(this.#opened.replica.level);
    this.#parts.digests?.changed();
    this.#parts.agreement.advanced();
    if (repair.isActive) return repair.applied();
    if (index >= this.#passedIndex) this.#slice = none;
    core.applied(index);
    proposer.advance();
    touch();
    policy.applied();
    pausing.done();
    this.#reportChange();
  }

  /** If another slice has begun meanwhile, its end reports both. */
  #reportChange(): void {
    const { applier, events, isClosed } = this.#parts;
    if (!this.#hasChanged || !applier.isIdle || isClosed()) return;
    this.#hasChanged = false;
    if (events.count("applied") > 0) events.emit("applied", { index: applier.position.index });
  }
}
