import { errorText, Waiting } from "@coterie/node-kit";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import type { FullDiskSteps, Replica } from "@coterie/state-machine";
import { atOnce } from "@coterie/state-machine/internal";
import { isDamage, JournalFailedError } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { logStart, type Position } from "../../core/log.ts";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import { StateCorruptError } from "../../errors.ts";
import { type Entry, EntryKind, type SnapshotMeta } from "../../gen/log.ts";
import { linksOf } from "../../links.ts";
import { inGroup } from "../../protocol.ts";
import type { Overflow } from "../../snapshots/receiver.ts";
import type { ReadableSnapshot } from "../../snapshots/sender.ts";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";

export interface RepairParts {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "canClear" | "raise" | "open" | "trySync">;
  /** Undefined if a full disk stops the member. */
  readonly fullDisk?: FullDiskSteps | undefined;
  /** The members that may have a good copy of the state. */
  readonly sources: () => readonly NodeId[];
  /** Asks a member for a snapshot that includes the entry at `index`. */
  readonly request: (from: NodeId, index: number) => void;
  /** Gives the leadership to another member, if this member leads. */
  readonly handOver: () => void;
  /** Resolves once the state machine is not being synced. */
  readonly idle: () => Promise<unknown>;
  /** Called for each skipped entry that is not a command. */
  readonly passed: (entry: Entry) => void;
  /** Must be called after each direct call to the core, so that the effects of the call are carried out. */
  readonly touch: () => void;
  /** Called when the state is good again. `held` follows the state. `proposals`: this member's commands that were skipped. */
  readonly ended: (held: readonly Entry[], proposals: readonly number[]) => void;
  readonly failed: (error: Error) => void;
}

/** Where a repair gets a good state, unless any member will do: from these members, or from this member's own snapshot and log. */
export type RepairSource = readonly NodeId[] | "own";

/** One repair, from the discovery of the fault to its end. */
interface Fault {
  readonly error: Error;
  readonly endProblem: Cancel | undefined;
  readonly majority: readonly NodeId[] | undefined;
  readonly proposals: number[];
  /** The core regards all entries up to this index as applied. */
  skipped: number;
  /** A snapshot must include this index, because callers may have seen the state at this index. */
  floor: number;
  /** Whether the own log may still be able to rebuild the state. */
  triesLog: boolean;
  /** Whether this member's own snapshot and log give the right state. */
  triesOwn: boolean;
  /** Set once the disk had no room for the state. */
  lack?: Error | undefined;
  /** Whether the state's own files are intact, and have only lacked room. */
  triesFiles: boolean;
  /** While the disk is full, the member asks for no snapshot before this time. */
  asksAt: number;
  requests: number;
  /** The member whose snapshot is arriving. */
  sender?: { readonly id: NodeId; readonly heardAt: number } | undefined;
  received?: ReadableSnapshot | undefined;
  rebuild?: Rebuild | undefined;
}

interface Rebuild {
  /** The slice that the core has passed on during the rebuild. */
  held: readonly Entry[];
  /** Continues the rebuild after the applier has finished a slice. */
  wake?: () => void;
}

/** The pause between two requests for a snapshot doubles from the first value to the second value. */
const requestMs = [250, 4_000] as const;
/** The same on a full disk, where each request may cost another member a copy in vain. */
const fullRequestMs = [5_000, 60_000] as const;
/** How often a member on a full disk tries its own files. */
const reopenMs = 1_000;
/** A sender repeats its chunks every second, so on a fast link a longer silence means that the transfer has ended. */
const silentMs = 2_500;
const sliceBytes = 65_536;

/**
 * Replaces a damaged or diverged state while the member keeps running. The core is not involved: it keeps voting and storing
 * entries, and the repair skips the entries that the core passes on. The log is not compacted in the meantime. Once there is a
 * good starting point, the repair reads the skipped entries from the journal and applies them. A starting point is another
 * member's snapshot, or the empty state if the log is complete. After a full disk, it is also the state's last commit, and
 * after a query has changed the state, it is the member's own snapshot.
 */
export class Repair {
  readonly #opened: OpenedLog;
  readonly #parts: RepairParts;
  readonly #waiting: Waiting<void>;
  #fault: Fault | undefined;
  #cancel: Cancel = () => {};
  #nextWaiter = 1;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: RepairParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#waiting = new Waiting(opened.host.clock);
  }

  get isActive(): boolean {
    return this.#fault !== undefined;
  }

  /** Set while the repair waits for room on the disk. */
  get lack(): Error | undefined {
    return this.#fault?.lack;
  }

  /** Whether the error reports a full disk, and the state can go on once there is room. A journal's failure is final. */
  outlasts(error: unknown): boolean {
    return this.#parts.fullDisk !== undefined && isDiskFull(error) && !(error instanceof JournalFailedError);
  }

  /**
   * Deletes the state if a snapshot would then fit, and resolves with whether it did. `begin` must begin a repair. A quorum has
   * committed the snapshot's last entry without this member, so that quorum has all data that is deleted here.
   */
  async makeRoomFor(
    { index, bytes, writtenBytes, isInPlace }: Overflow,
    begin: () => void,
  ): Promise<boolean> {
    const { fullDisk, core, applier } = this.#parts;
    const { durable, protocol, host, options } = this.#opened;
    const { snapshots, journal } = durable;
    if (!fullDisk || !protocol.trustsMembers || index <= core.inspection.log.lastIndex) return false;
    const { latest } = snapshots;
    const ownBytes =
      atOnce("fullDisk.bytes", fullDisk.bytes()) + ((await latest?.sum().catch(() => undefined))?.bytes ?? 0);
    // The disk must hold the snapshot and the state that is made from it, unless they are the same file.
    if (ownBytes === 0 || ownBytes + writtenBytes < (isInPlace ? 1 : 2) * bytes) return false;
    begin();
    const fault = this.#fault;
    if (!fault || this.#isStopped) return false;
    host.warn(
      `This node deletes its outdated state of group ${options.group}, to make room for a newer one.`,
    );
    fault.triesFiles = false;
    fault.triesLog = false;
    fault.floor = Math.max(fault.floor, index);
    await applier.replace(() => fullDisk.discard().then(() => logStart));
    if (latest && latest.meta.index <= fault.skipped) {
      // The next start needs a snapshot or a mark at which the log begins.
      if (latest.meta.index > (journal.marked?.index ?? 0)) await journal.mark(latest.meta);
      await snapshots.clear();
    }
    return true;
  }

  /**
   * Stops using the state, and begins its repair. `open` is the part of the core's last slice that may not be applied yet.
   * `index` is the last index that the core has passed on.
   */
  begin(error: Error, index: number, open: readonly Entry[], source?: RepairSource): void {
    if (this.#isStopped) return;
    if (this.#fault) return this.#giveUpRebuild(this.#fault, error);
    const { host, options } = this.#opened;
    const { applier, replica } = this.#parts;
    const what = `This node's state of group ${options.group}`;
    const isFull = this.outlasts(error);
    applier.suspend();
    const fault: Fault = {
      error,
      endProblem: isFull
        ? undefined
        : host.health?.impair(`${what} is being repaired. Calls on this node wait until then.`),
      majority: source === "own" ? undefined : source,
      triesOwn: source === "own",
      proposals: [],
      skipped: index,
      floor: Math.max(1, index),
      // Applying the log again would repeat a divergence.
      triesLog: replica.canClear && isDamage(error),
      lack: isFull ? error : undefined,
      triesFiles: isFull,
      asksAt: host.clock.now() + fullRequestMs[0],
      requests: 0,
    };
    this.#fault = fault;
    const text = `${what} cannot be used, so the node rebuilds it from a good copy. ${errorText(error)}`;
    if (!host.health) host.warn(text);
    else if (!isFull) host.health.damaged(text);
    this.#skip(fault, open, applier.position.index);
    this.#seekIn(fault, 0);
  }

  /** Takes the core's next slice. */
  take(entries: readonly Entry[]): void {
    const fault = this.#fault!;
    // Otherwise a rebuild would never catch up with a busy log.
    if (fault.rebuild) fault.rebuild.held = entries;
    else this.#skip(fault, entries, 0);
  }

  #skip(fault: Fault, entries: readonly Entry[], applied: number): void {
    const { core, passed, touch } = this.#parts;
    for (const entry of entries) {
      if (entry.kind !== EntryKind.COMMAND) {
        if (entry.index > applied) passed(entry);
      } else if (entry.origin === this.#opened.host.id) fault.proposals.push(entry.id);
    }
    fault.skipped = Math.max(fault.skipped, entries.at(-1)?.index ?? 0);
    core.applied(fault.skipped);
    touch();
    this.#useReceived(fault);
  }

  /** Called when the core has replaced its log with a snapshot. */
  replaced(snapshot: ReadableSnapshot): void {
    const fault = this.#fault!;
    const held = this.#endRebuild(fault);
    fault.floor = snapshot.meta.index;
    fault.skipped = snapshot.meta.index;
    fault.received = snapshot;
    this.#skip(fault, held, 0);
  }

  /** Whether the repair needs this snapshot. Only one member's snapshot is accepted at a time. */
  wants(from: NodeId, { index }: SnapshotMeta): boolean {
    const fault = this.#fault;
    if (!fault || fault.received || fault.rebuild || index < fault.floor) return false;
    if (this.#isReceiving(fault) && fault.sender!.id !== from) return false;
    fault.sender = { id: from, heardAt: this.#opened.host.clock.now() };
    return true;
  }

  #isReceiving({ sender }: Fault): boolean {
    if (sender === undefined) return false;
    const { clock, transport } = this.#opened.host;
    const now = clock.now();
    return !linksOf(transport).isOverdue("data", sender.id, now - sender.heardAt, silentMs, now);
  }

  /** Called when another member's snapshot is durable here. */
  received(snapshot: ReadableSnapshot): void {
    const fault = this.#fault;
    if (!fault || snapshot.meta.index < fault.floor) return;
    fault.received = snapshot;
    this.#useReceived(fault);
  }

  #useReceived(fault: Fault): void {
    const { received, rebuild, skipped } = fault;
    // The state must not be ahead of the log.
    if (received && !rebuild && received.meta.index <= skipped) void this.#rebuild(fault, received);
  }

  #seekIn(fault: Fault, ms: number): void {
    const { clock } = this.#opened.host;
    this.#cancel();
    this.#cancel = clock.wake(clock.now() + ms, () => this.#seek(fault));
  }

  /** Looks for a good copy. Runs regularly until the repair has ended. */
  #seek(fault: Fault): void {
    const { core, sources, request, handOver, failed } = this.#parts;
    this.#seekIn(fault, fault.lack ? reopenMs : Math.min(requestMs[0] * 2 ** fault.requests, requestMs[1]));
    // All members may be rebuilding their own states at once.
    if (!fault.triesOwn) handOver();
    if (fault.rebuild || fault.received || this.#isReceiving(fault)) return;
    const agreeing = sources().filter((id) => fault.majority?.includes(id));
    const members = agreeing.length > 0 ? agreeing : sources();
    const { log } = core.inspection;
    if (fault.lack) return this.#seekRoom(fault, members);
    if (fault.triesOwn) return void this.#rebuild(fault, this.#opened.durable.snapshots.latest ?? undefined);
    if (fault.triesLog && log.base.index === 0) return void this.#rebuild(fault, undefined);
    if (members.length > 0) return request(members[fault.requests++ % members.length]!, fault.floor);
    // A node that is waiting to be added does not know the members yet.
    if (!this.#opened.protocol.trustsMembers || core.membersAt(log.lastIndex).configuration.voters.length > 0)
      failed(new StateCorruptError(this.#opened.options.group, fault.error));
  }

  /** Tries this member's own data again. Sometimes asks for a snapshot instead, because the others may have deleted data. */
  #seekRoom(fault: Fault, members: readonly NodeId[]): void {
    const { core, request } = this.#parts;
    const { host, durable } = this.#opened;
    const now = host.clock.now();
    if (members.length > 0 && now >= fault.asksAt) {
      request(members[fault.requests++ % members.length]!, fault.floor);
      fault.asksAt = now + Math.min(fullRequestMs[0] * 2 ** fault.requests, fullRequestMs[1]);
      return;
    }
    const { latest } = durable.snapshots;
    const index = latest?.meta.index ?? -1;
    const isUsable = index >= Math.max(fault.floor, core.inspection.log.base.index) && index <= fault.skipped;
    if (fault.triesFiles) void this.#rebuild(fault, undefined);
    else if (isUsable) void this.#rebuild(fault, latest!);
  }

  /** Resolves with false if the log does not continue from the state's own files. */
  async #reopen(fault: Fault): Promise<boolean> {
    const { applier, replica, core, fullDisk } = this.#parts;
    const reopen = async (): Promise<Position> => (await replica.open(() => fullDisk!.reopen())) ?? logStart;
    if (!(await applier.replace(reopen))) return false;
    const { index } = applier.position;
    fault.triesFiles &&= index >= core.inspection.log.base.index;
    return fault.triesFiles && index <= fault.skipped;
  }

  /** Starts from a snapshot, from the state's own files or from the empty state, and applies the skipped entries. */
  async #rebuild(fault: Fault, snapshot: ReadableSnapshot | undefined): Promise<void> {
    const { applier, replica, core, idle, failed, fullDisk } = this.#parts;
    const { durable, options, protocol } = this.#opened;
    const rebuild: Rebuild = { held: [] };
    const goesOn = (): boolean => fault.rebuild === rebuild;
    fault.rebuild = rebuild;
    fault.triesLog = false;
    try {
      await idle();
      if (!goesOn()) return;
      if (!snapshot && fault.triesFiles) {
        if (!(await this.#reopen(fault))) return goesOn() ? this.#giveUpRebuild(fault) : undefined;
      } else {
        // A sync that has just ended may have compacted the log.
        if ((snapshot?.meta.index ?? 0) < core.inspection.log.base.index) return this.#giveUpRebuild(fault);
        fault.triesFiles = false;
        // The snapshot is durable, so the state that it replaces can make room for the new one.
        if (fault.lack) await applier.replace(() => fullDisk!.discard().then(() => logStart));
        if (!goesOn()) return;
        await (snapshot ? applier.restore(snapshot.meta, () => snapshot.read(0)) : applier.clear());
        fault.triesFiles = goesOn() && fullDisk !== undefined;
      }
      replica.raise(snapshot?.meta.version ?? 0);
      while (goesOn() && applier.position.index < fault.skipped) {
        const entries = await durable.journal.read(applier.position.index + 1, fault.skipped, sliceBytes);
        if (!goesOn()) return;
        if (entries.length === 0) return this.#giveUpRebuild(fault);
        if (durable.firstState?.mayDiffer(entries[0]!)) {
          await applier.replace(() => durable.firstState!.adopt(entries[0]!));
          continue;
        }
        await new Promise<void>((resolve) => {
          rebuild.wake = resolve;
          applier.apply(entries);
        });
        // Small transactions need little room, and the next attempt keeps them. They also prove that there is room again.
        if (fault.lack && goesOn()) await replica.trySync();
      }
    } catch (error) {
      if (!goesOn()) return;
      // The log lacks the first state, so only another member can help.
      if (error instanceof protocol.errors.GroupStateError) return this.#giveUpRebuild(fault);
      // A later snapshot may have replaced the file.
      if (isDamage(error) || this.outlasts(error) || (snapshot && snapshot !== durable.snapshots.latest))
        return this.#giveUpRebuild(fault, error as Error);
      const at = snapshot?.meta ?? applier.position;
      return failed(new protocol.errors.StateMachineError(options.group, "was rebuilt up to", at, error));
    }
    if (goesOn())
      this.#end(fault, rebuild, snapshot && !fault.triesOwn ? "another member's snapshot" : "its log");
  }

  /** Called when the applier has finished a slice. */
  applied(): void {
    this.#fault?.rebuild?.wake?.();
  }

  /** Returns the slice that was held back. */
  #endRebuild(fault: Fault): readonly Entry[] {
    const { rebuild } = fault;
    fault.rebuild = undefined;
    fault.received = undefined;
    fault.sender = undefined;
    rebuild?.wake?.();
    this.#parts.applier.suspend();
    return rebuild?.held ?? [];
  }

  #giveUpRebuild(fault: Fault, error?: Error): void {
    if (!fault.rebuild) return;
    const { host, options } = this.#opened;
    if (isDamage(error)) fault.triesOwn = false;
    if (this.outlasts(error)) fault.lack = error;
    else if (error) [fault.lack, fault.triesFiles] = [undefined, false];
    if (fault.lack) return this.#skip(fault, this.#endRebuild(fault), 0);
    if (error) host.warn(`An attempt to repair group ${options.group} has failed. ${errorText(error)}`);
    this.#skip(fault, this.#endRebuild(fault), 0);
    // The skipped entries may be the cause, so the next snapshot must make them unnecessary.
    fault.floor = Math.max(fault.floor, fault.skipped);
  }

  #end(fault: Fault, { held }: Rebuild, source: string): void {
    const { host, options } = this.#opened;
    this.#fault = undefined;
    this.#cancel();
    fault.endProblem?.();
    const text = `This node has rebuilt its state of group ${options.group} from ${source}.`;
    if (this.outlasts(fault.error)) host.warn(`The state of group ${options.group} has room again.`);
    else if (host.health) host.health.repaired(text);
    else host.warn(text);
    this.#waiting.answerUpTo(this.#nextWaiter, undefined);
    this.#parts.applier.resume();
    this.#parts.ended(held, fault.proposals);
  }

  /** Waits until the repair has ended, and resolves with the time that the call has left. The call began at `began`. */
  async wait(what: string, wait: Wait, began: number): Promise<number> {
    const { host, limits, protocol } = this.#opened;
    const { timeoutMs = limits.timeoutMs } = wait;
    const left = (): number => Math.max(0, began + timeoutMs - host.clock.now());
    for (let fault = this.#fault; fault; fault = this.#fault) {
      if (this.#waiting.size >= limits.pendingMax)
        throw new protocol.errors.BusyError(`${limits.pendingMax} calls wait for a repair of the state.`);
      const { error: cause } = fault;
      const timedOut = (): Error => {
        const error = new protocol.errors.TimeoutError(
          inGroup(what, this.#opened.options.group),
          timeoutMs,
          this.#parts.core.inspection.leader,
          false,
        );
        error.message += ` This member is still repairing its state. ${errorText(cause)}`;
        return error;
      };
      await this.#waiting.wait(this.#nextWaiter++, wait, left(), { timedOut });
    }
    return left();
  }

  /** Called when the member has stopped. Rejects the waiting calls. */
  stop(error: () => Error): void {
    this.#isStopped = true;
    this.#cancel();
    this.#waiting.refuseAll(error);
    if (!this.#fault) return;
    this.#endRebuild(this.#fault);
    this.#fault.endProblem?.();
  }
}
