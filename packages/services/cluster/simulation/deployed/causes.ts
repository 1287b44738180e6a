// Decides which outages can explain a failed call.
import type { NodeId } from "@coterie/host";
import type { Cause } from "./excuses.ts";
import { type Outage, type Outages, recoveryMs } from "./outages.ts";

export interface Failure {
  readonly caller: NodeId;
  /** The kind of a call of the workload, or another name. */
  readonly what: string;
  /** The other processes for which the call may wait. */
  readonly partners: readonly NodeId[];
  readonly error: Error;
  /** When the call began. */
  readonly from: number;
  readonly to: number;
}

/** An outage, and why it concerns a process. */
type Hindrance = Outage & { readonly cause: Cause };

/** A leader that hears no follower still prevents an election for up to two election timeouts. */
const stepDownMs = 3_000;
/** The default lease of locks, of jobs and of a client's objects. */
export const leaseMs = 10_000;
/** The time in which the limits follow the free space. */
export const limitsMs = 6_000;
/** A shorter pause starts no election. */
const hiccupMs = 150;

/** No call has a timeout below 5 s, and outages must account for most of that time. */
const stallMs = 4_000;

/** These calls need only a majority. The others may wait for the lease of another process. */
export const promptKinds = /^(get|put|set|pair|erase|lease|watch|message|job|parent|flow)$/;
/** These calls go only to the queues, which have no shards. */
const queueKinds = /^(job|parent|flow)$/;
const waitErrors = /^(Timeout|LockTimeout|OutcomeUnknown|LeaseLost|LockLost|MembersBehind)Error$/;

export const isRefusal = (error: unknown): boolean =>
  /^(Store|Queue|Object|Documents)\w*(Limit|Full)Error/.test(String(error));

/** Once a call has timed out, those that wait behind it are refused. */
const isShed = ({ name, message }: Error): boolean =>
  name === "BusyError" && message.includes("running out of time behind earlier ones");

/** Whether any fault could cause this error, other than a refusal. */
export const isFaultError = (error: Error): boolean =>
  waitErrors.test(error.name) || /^(Stopped|Disk|DiskFull)Error$/.test(error.name) || isShed(error);

/** How much of a time lies within an outage, or at most `afterMs` after one. The outages are in the order of their starts. */
function coveredMs(outages: readonly Outage[], afterMs: number, from: number, to: number): number {
  let [sum, reached] = [0, from];
  for (const outage of outages) {
    const end = Math.min(to, outage.to + afterMs);
    sum += Math.max(0, end - Math.max(reached, outage.from));
    reached = Math.max(reached, end);
  }
  return sum;
}

export class Causes {
  readonly #outages: Outages;
  readonly #hasShards: boolean;
  /** When the connections of each client were last cut. It connects again at once. */
  readonly cutAt: Map<NodeId, number> = new Map();
  /** The process that writes more than its links can carry. Only its own calls may be refused for that. */
  overloader: NodeId | undefined;
  #minority: { readonly nodes: readonly NodeId[]; readonly since: number } | undefined;

  constructor(outages: Outages, hasShards: boolean) {
    this.#hasShards = hasShards;
    this.#outages = outages;
  }

  /** The other machines must do without these nodes, however long they stay away. */
  setMinority(nodes: readonly NodeId[], since: number): void {
    this.#minority = { nodes, since };
  }

  /** The name of the exception that explains a failure, if any. */
  excuse({ caller, partners, what, error, from, to }: Failure): string | undefined {
    const nameOf = (outage?: Hindrance): string | undefined => outage && `failure-by-${outage.cause}`;
    const ofDisk = (kinds: RegExp, afterMs: number): string | undefined =>
      nameOf(this.#concerning(caller, partners, from - afterMs).find(({ kind }) => kinds.test(kind)));
    if (isRefusal(error)) return ofDisk(/full/, limitsMs);
    if (error.name.startsWith("Disk")) return ofDisk(/full|failing/, recoveryMs);
    if (error.name === "BusyError" && this.overloader !== undefined)
      return caller === this.overloader ? "failure-by-overload" : undefined;
    if (!waitErrors.test(error.name) && !isShed(error)) return undefined;
    if (this.#hasShards && error.name === "OutcomeUnknownError" && (this.cutAt.get(caller) ?? -1) >= from)
      return "failure-by-cut-connection";
    const afterMs = recoveryMs + (promptKinds.test(what) ? 0 : leaseMs);
    if (isShed(error)) {
      // The earlier calls must have had a cause to time out.
      const earlier = this.hindering(caller, partners, from - leaseMs - afterMs);
      return coveredMs(earlier, afterMs, from - leaseMs, to) >= stallMs ? "failure-by-shedding" : undefined;
    }
    const outages = this.hindering(caller, partners, from - afterMs);
    const neededMs = Math.max(stallMs, promptKinds.test(what) ? (to - from) / 2 : 0);
    if (!error.name.endsWith("TimeoutError") || coveredMs(outages, afterMs, from, to) >= neededMs)
      return nameOf(outages.at(-1));
    // The write ends as soon as the transport reports a restart or a lost message. A pause loses none, so it must wait.
    const isLost = outages.some(
      (one) =>
        (/down|cut/.test(one.kind) || (one.kind === "lossy link" && one.to >= from)) &&
        /own|gateway/.test(one.cause),
    );
    // A client's own timer may end the call before its gateway does, with another message.
    const isForwarded =
      this.#hasShards && !queueKinds.test(what) && /may still (be committed|take effect)/.test(error.message);
    return isForwarded && isLost ? "failure-by-lost-forward" : undefined;
  }

  /** The outages since a time that can keep a process or its partners from reaching a leader. */
  hindering(id: NodeId, partners: readonly NodeId[], time: number): Hindrance[] {
    const { nodes = [], since = 0 } = this.#minority ?? {};
    return this.#concerning(id, partners, time).filter(({ kind, machines, from, to }) => {
      // A node whose disk is almost full refuses new work, but can still write.
      if (kind === "almost full disk" || (kind === "paused" && to - from < hiccupMs)) return false;
      // A slow node may stay the leader, but an absent one must be replaced.
      const isAbsent = /down|paused|cut/.test(kind) && machines.some((one) => nodes.includes(one));
      const goneAt = Math.max(from, since) + (kind === "cut" ? stepDownMs : 0);
      return !isAbsent || nodes.includes(id) || goneAt >= time;
    });
  }

  /** The outages since a time of those that take part, of a leader or of a majority. A link counts only if both its ends do. */
  #concerning(id: NodeId, partners: readonly NodeId[], time: number): Hindrance[] {
    const [outages, { roles }] = [this.#outages.since(time), this.#outages];
    const own = [id, ...roles.relaysOf([id], time)];
    const all = [...own, ...partners, ...roles.relaysOf(partners, time)];
    const causeOf = ({ kind, machines, leaders, noMajorityAt }: Outage): Cause | undefined => {
      const isAmong = (ids: readonly NodeId[]): boolean =>
        machines.every((one) => ids.includes(one) || (leaders.get(one) ?? Number.NEGATIVE_INFINITY) >= time);
      if (kind === "overload" || kind === "stalled-transfer") return kind;
      if (isAmong(own)) {
        if (machines.includes(id)) return "own-outage";
        return machines.some((one) => own.includes(one)) ? "gateway-outage" : "leader-outage";
      }
      if (noMajorityAt >= time) return "majority-outage";
      return isAmong(all) ? "partner-outage" : undefined;
    };
    return outages.flatMap((outage) => {
      const cause = causeOf(outage);
      return cause ? { ...outage, cause } : [];
    });
  }

  /** The latest outages, for a report. */
  describe(): string {
    const latest = this.#outages.all.toSorted((a, b) => b.to - a.to).slice(0, 6);
    const texts = latest.map(
      ({ kind, machines, from, to, leaders }) =>
        `${kind} ${machines} ${from | 0}-${to | 0} (leaders: [${[...leaders.keys()]}])`,
    );
    return `The latest outages: ${texts.join("; ")}`;
  }
}
