import type { Host, NodeId } from "@coterie/host";
import type { LimitsReport, SessionLimits } from "../gen/log.ts";

const names = ["sessionTimeoutMs", "sessionsMax", "answersMax"] as const;
const advice =
  "Session limits decide which commands are applied, so the members' states may diverge. Give all members the limits that the group began with. To change them, begin a new group from exportSnapshot with beginFrom.";

/** Describes the limits that differ. Undefined if there are none, or if one side is unknown, as with a witness or a record without limits. */
function differences(own: SessionLimits | undefined, other: SessionLimits | undefined): string | undefined {
  if (own === undefined || other === undefined) return undefined;
  const differing = names.filter((name) => own[name] !== other[name]);
  return differing.map((name) => `${name} is ${own[name]} instead of ${other[name]}`).join(", ") || undefined;
}

/** Warns if the limits differ from those of the member's last start. Returns whether they must be stored. */
export function compareWithLastStart(
  host: Pick<Host, "id" | "warn">,
  group: string,
  own: SessionLimits | undefined,
  last: SessionLimits | undefined,
): boolean {
  const text = differences(own, last);
  if (text)
    host.warn(
      `The session limits of ${host.id} in group "${group}" differ from those of its last start: ${text}. If you have just restored them, ignore this. ${advice}`,
    );
  return text !== undefined || (own !== undefined && last === undefined);
}

export interface LeaderLimitsParts {
  readonly host: Pick<Host, "id" | "clock" | "warn">;
  readonly group: string;
  /** Undefined if this member compares nothing. */
  readonly own: SessionLimits | undefined;
  readonly leadership: () => { readonly leader: NodeId | null; readonly term: number };
  readonly send: (to: NodeId, report: LimitsReport) => void;
}

const askEveryMs = 5_000;

/** Asks each new leader for its session limits, and warns once of each difference. It has no timer, so an idle group stays quiet. */
export class LeaderLimits {
  readonly #parts: LeaderLimitsParts;
  /** The term of the last question. `againAt` is infinite once the leader has answered. */
  #asked = { term: -1, againAt: 0 };
  #warned: string | undefined;

  constructor(parts: LeaderLimitsParts) {
    this.#parts = parts;
  }

  /** Called when the leader may have changed, and when it sends commands. */
  check(): void {
    const { host, own, leadership, send } = this.#parts;
    if (own === undefined) return;
    const { leader, term } = leadership();
    if (leader === null || leader === host.id) return;
    if (term === this.#asked.term && host.clock.now() < this.#asked.againAt) return;
    this.#asked = { term, againAt: host.clock.now() + askEveryMs };
    send(leader, { asks: true });
  }

  reported(from: NodeId, { asks, limits }: LimitsReport): void {
    const { host, group, own, leadership, send } = this.#parts;
    if (asks) return send(from, { asks: false, limits: own });
    const { leader, term } = leadership();
    if (from !== leader) return;
    this.#asked = { term, againAt: Number.POSITIVE_INFINITY };
    const text = differences(own, limits);
    if (text === undefined || text === this.#warned) return;
    this.#warned = text;
    host.warn(
      `The session limits of ${host.id} in group "${group}" differ from those of its leader ${from}: ${text}. ${advice}`,
    );
  }
}
