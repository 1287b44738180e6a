import { chooseOptions, nearest, type OptionRule, type OptionTable } from "@coterie/options";
import { OptionError } from "../../errors.ts";

/** Parameters of the membership protocol. Durations in milliseconds, sizes in bytes. */
export interface MembershipSettings {
  /** The protocol period: how often a member probes another member. */
  readonly probeIntervalMs: number;
  /** How long to wait for a reply before starting indirect probes. At most half of the period. */
  readonly probeTimeoutMs: number;
  /** How many other members are asked to probe a member that does not reply. */
  readonly indirectProbes: number;
  /** Shortest duration of a suspicion, in periods times log10 of the member count. Needs `suspicionMult - 2` confirmations. */
  readonly suspicionMult: number;
  /** The longest suspicion, as a multiple of the shortest. If 1, confirmations do not shorten suspicions. */
  readonly suspicionMaxTimeoutMult: number;
  /** Each change is gossiped this many times log10 of the number of members, rounded up, and at least 2. */
  readonly retransmitMult: number;
  /** Gossip interval. Gossip is also piggybacked on probes. */
  readonly gossipIntervalMs: number;
  /** How many members receive gossip in each interval. */
  readonly gossipFanout: number;
  /** How long dead members still receive gossip, so that a member that is not dead can refute its death. */
  readonly gossipToTheDeadMs: number;
  /** Interval of full syncs with another member. Beyond 32 members it grows with log2 of their number. */
  readonly syncIntervalMs: number;
  /** Bandwidth limit for the records and hashes that a member sends in syncs. */
  readonly syncBytesPerSecond: number;
  /** How often dead members and seeds are contacted again. */
  readonly healIntervalMs: number;
  /** How long dead and departed members are kept in the list. */
  readonly forgetAfterMs: number;
  /** The factor by which a member may slow down its probes when its own health is in doubt. 1: never slower. */
  readonly awarenessMax: number;
  /** A timer that fires later than this counts as a stall of this process. */
  readonly stallToleranceMs: number;
  /** Whether every message to a suspected member tells it about the suspicion (Lifeguard's buddy system). */
  readonly buddy: boolean;
  /** Maximum total size of the gossip in one packet. */
  readonly packetBytesMax: number;
  /** Maximum number of known members. Failed and departed members make room for live ones. */
  readonly membersMax: number;
  /** A member that returned from the dead more often than this is not reported until it is stable. */
  readonly flapsMax: number;
  /** The half-life of the number of returns that `flapsMax` limits. */
  readonly flapHalfLifeMs: number;
}

export type Preset = "local" | "lan" | "wan";

const lan: MembershipSettings = {
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500,
  indirectProbes: 3,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  retransmitMult: 4,
  gossipIntervalMs: 200,
  gossipFanout: 3,
  gossipToTheDeadMs: 30_000,
  syncIntervalMs: 30_000,
  syncBytesPerSecond: 128 * 1_024,
  healIntervalMs: 10_000,
  forgetAfterMs: 24 * 3_600_000,
  awarenessMax: 8,
  stallToleranceMs: 125,
  buddy: true,
  packetBytesMax: 1_400,
  membersMax: 20_000,
  flapsMax: 5,
  flapHalfLifeMs: 300_000,
};

/** Settings for one machine, one data centre, and networks between data centres. */
export const presets: Readonly<Record<Preset, MembershipSettings>> = {
  lan,
  local: {
    ...lan,
    probeIntervalMs: 500,
    probeTimeoutMs: 200,
    gossipIntervalMs: 100,
    gossipToTheDeadMs: 15_000,
    syncIntervalMs: 15_000,
    healIntervalMs: 3_000,
    stallToleranceMs: 50,
  },
  wan: {
    ...lan,
    probeIntervalMs: 5_000,
    probeTimeoutMs: 2_500,
    suspicionMult: 6,
    gossipIntervalMs: 500,
    gossipFanout: 4,
    gossipToTheDeadMs: 60_000,
    syncIntervalMs: 60_000,
    syncBytesPerSecond: 64 * 1_024,
    healIntervalMs: 30_000,
    stallToleranceMs: 500,
  },
};

const noLimit = Number.POSITIVE_INFINITY;
const count: OptionRule<number> = { min: 1, whole: true };
const aboveZero: OptionRule<number> = { above: 0, max: noLimit };

/** Settings that are not in this table must be above 0. */
const limits: Partial<Readonly<Record<keyof MembershipSettings, OptionRule>>> = {
  indirectProbes: { min: 0, whole: true },
  retransmitMult: count,
  gossipFanout: count,
  gossipToTheDeadMs: { min: 0, max: noLimit },
  syncBytesPerSecond: { min: 16_384, max: noLimit },
  buddy: {},
  packetBytesMax: { min: 1_024, whole: true },
  membersMax: count,
};

/** Returns a preset with some settings changed. Throws `OptionError`. */
export function membershipSettings(
  preset: Preset,
  changes: Partial<MembershipSettings> = {},
): MembershipSettings {
  const names = Object.keys(lan) as (keyof MembershipSettings)[];
  for (const name of Object.keys(changes))
    if (!Object.hasOwn(lan, name))
      throw new OptionError(`there is no setting ${name}. Did you mean ${nearest(name, names)}?`);
  const rules = names.map((name) => [
    name,
    { ...(limits[name] ?? aboveZero), default: presets[preset][name] },
  ]);
  const table: OptionTable<MembershipSettings> = Object.fromEntries(rules);
  const chosen = chooseOptions<Partial<MembershipSettings>>("settings", changes, table, OptionError);
  const { probeTimeoutMs, probeIntervalMs } = chosen;
  if (probeTimeoutMs * 2 > probeIntervalMs)
    throw new OptionError(
      `probeTimeoutMs (${probeTimeoutMs}) must be at most half of probeIntervalMs (${probeIntervalMs}), because indirect probes need the other half`,
    );
  return chosen;
}
