// Decides which outages can explain a failed call.
import type { NodeId } from "@coterie/host";
import type { Outage, Outages } from "./outages.ts";
import { clients } from "./settings.ts";

export interface Failure {
  readonly caller: NodeId;
  /** The kind of a call of the workload, or another name. */
  readonly what: string;
  readonly error: Error;
  /** When the call began. */
  readonly from: number;
  readonly to: number;
}

/** The time to elect a leader, to connect and to catch up. */
export const recoveryMs = 3_000;
/** A leader that hears no follower still prevents an election for up to two election timeouts. */
const stepDownMs = 3_000;
/** The default lease of locks, of jobs and of a client's objects. */
const leaseMs = 10_000;
/** The time in which the limits follow the free space. */
export const limitsMs = 6_000;
/** A shorter pause starts no election. */
const hiccupMs = 150;

/** No call has a timeout below 5 s, and outages must account for most of that time. */
const stallMs = 4_000;

/** These calls need only a majority. The others may wait for the lease of another process. */
const promptKinds = /^(get|put|set|pair|erase|lease|watch|message|job|parent|flow)$/;
const waitErrors = /^(Timeout|LockTimeout|OutcomeUnknown|LeaseLost|LockLost|MembersBehind)Error$/;

export const isRefusal = (error: unknown): boolean =>
  /^(Store|Queue|Object|Documents)\w*(Limit|Full)Error/.test(String(error));

/** Whether any fault could cause this error, other than a refusal. */
export const isFaultError = ({ name }: Error): boolean =>
  waitErrors.test(name) || /^(Stopped|Disk|DiskFull)Error$/.test(name);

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
  /** When the connections of each client were last cut. It connects again at once. */
  readonly cutAt: Map<NodeId, number> = new Map();
  /** The process that writes more than its links can carry. Only its own calls may be refused for that. */
  overloader: NodeId | undefined;
  #minority: { readonly nodes: readonly NodeId[]; readonly since: number } | undefined;

  constructor(outages: Outages) {
    this.#outages = outages;
  }

  /** The other machines must do without these nodes, however long they stay away. */
  setMinority(nodes: readonly NodeId[], since: number): void {
    this.#minority = { nodes, since };
  }

  explains({ caller, what, error, from, to }: Failure): boolean {
    if (isRefusal(error))
      return this.#outages.since(from - limitsMs).some(({ kind }) => kind === "full disk");
    if (error.name.startsWith("Disk"))
      return this.#outages.since(from - recoveryMs).some(({ kind }) => /full|failing/.test(kind));
    if (error.name === "BusyError") return caller === this.overloader;
    if (!waitErrors.test(error.name)) return false;
    if (error.name === "OutcomeUnknownError" && (this.cutAt.get(caller) ?? -1) >= from) return true;
    const isPrompt = promptKinds.test(what);
    const afterMs = recoveryMs + (isPrompt ? 0 : leaseMs);
    const outages = this.hindering(isPrompt ? [caller] : [caller, "web", "worker"], from - afterMs);
    if (error.name.endsWith("TimeoutError")) return coveredMs(outages, afterMs, from, to) >= stallMs;
    return outages.length > 0;
  }

  /** The exception for a forwarded write that ends before its timeout, because the shard's member has gone. */
  knownFaultOfShards({ caller, error, from }: Failure): string | undefined {
    const waitedMs = /^A proposal was not answered within (\d+) ms.* may still be committed/.exec(
      error.message,
    )?.[1];
    if (!(Number(waitedMs) < stallMs)) return undefined;
    return this.hindering([caller], from - recoveryMs).length > 0 ? "forwarded-write-gives-up" : undefined;
  }

  /** The outages since a time that can keep one of these machines from reaching a leader. */
  hindering(ids: readonly NodeId[], time: number): Outage[] {
    const { nodes = [], since = 0 } = this.#minority ?? {};
    return this.#outages.since(time).filter(({ kind, machines, from, to }) => {
      if (kind === "paused" && to - from < hiccupMs) return false;
      const others = machines.filter((id) => !ids.includes(id));
      if (kind !== "overload" && others.some((id) => id in clients)) return false;
      // A slow node may stay the leader, but an absent one must be replaced.
      const isAbsent = /down|paused|cut/.test(kind) && others.some((id) => nodes.includes(id));
      const goneAt = Math.max(from, since) + (kind === "cut" ? stepDownMs : 0);
      return !isAbsent || nodes.includes(ids[0]!) || goneAt >= time;
    });
  }

  /** The latest outages, for a report. */
  describe(): string {
    const latest = this.#outages.all.toSorted((a, b) => b.to - a.to).slice(0, 6);
    const texts = latest.map(({ kind, machines, from, to }) => `${kind} ${machines} ${from | 0}-${to | 0}`);
    return `The latest outages: ${texts.join("; ")}`;
  }
}
