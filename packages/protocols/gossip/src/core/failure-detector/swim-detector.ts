import type { NodeId } from "@coterie/ports";
import type { MembershipSettings } from "../membership/settings.ts";
import type { DetectorContext, FailureDetector } from "./failure-detector.ts";
import type { LocalHealth } from "./local-health.ts";

type SwimSettings = Pick<MembershipSettings, "probeIntervalMs" | "probeTimeoutMs" | "indirectProbes">;

/** A probe has time for a direct reply, and half as much again for one through a helper. */
const repliesOfProbe = 1.5;

/** The probe of one member in one protocol period. */
interface Probe {
  readonly target: NodeId;
  readonly sequence: number;
  /** When to start indirect probes; Infinity once they have started. */
  indirectAt: number;
  /** The deadline for replies. Unless the network is slow, that is the end of the period. */
  endsAt: number;
  readonly hasProgressed: () => boolean;
  /** The members asked to probe the target, and whether each has sent a `nack`. */
  readonly helpers: Map<NodeId, boolean>;
  acknowledged: boolean;
}

/**
 * SWIM's failure detector (§3.1), slowed down by Lifeguard's local health (§IV-A). In each period it pings one member. If there
 * is no reply in time, it asks a few others to ping the member too. If they get no reply either, it reports the member. Helpers
 * that send no `nack` are a sign that this node itself has a problem.
 */
export class SwimDetector implements FailureDetector {
  readonly #settings: SwimSettings;
  readonly #context: DetectorContext;
  readonly #health: LocalHealth;
  #probe: Probe | undefined;
  /** When the next period begins. */
  #beginsAt: number;
  readonly #counts = { probes_total: 0, indirect_probes_total: 0, failed_probes_total: 0 };

  constructor(settings: SwimSettings, context: DetectorContext, health: LocalHealth, beginsAt: number) {
    this.#settings = settings;
    this.#context = context;
    this.#health = health;
    this.#beginsAt = beginsAt;
  }

  get deadline(): number {
    if (this.#probe !== undefined) return Math.min(this.#probe.indirectAt, this.#probe.endsAt);
    return this.#context.inService === 0 ? Number.POSITIVE_INFINITY : this.#beginsAt;
  }

  advance(now: number): void {
    const probe = this.#probe;
    if (probe === undefined) {
      if (now >= this.#beginsAt) this.#begin(now);
    } else if (now >= probe.endsAt) {
      if (!probe.acknowledged && probe.hasProgressed()) {
        probe.endsAt = now + this.#settings.probeIntervalMs;
        return;
      }
      this.#endPeriod(probe, now);
      this.#begin(now);
    } else if (now >= probe.indirectAt) this.#probeIndirectly(probe);
  }

  acknowledged(from: NodeId, sequence: number): void {
    const probe = this.#probe;
    if (probe === undefined || probe.sequence !== sequence || probe.acknowledged) return;
    if (from !== probe.target && !probe.helpers.has(from)) return;
    probe.acknowledged = true;
    probe.endsAt = this.#beginsAt;
    probe.indirectAt = Number.POSITIVE_INFINITY;
    this.#health.improve();
    this.#context.answered?.(from);
  }

  notAcknowledged(from: NodeId, sequence: number): void {
    const probe = this.#probe;
    if (probe?.sequence === sequence && probe.helpers.has(from)) probe.helpers.set(from, true);
  }

  postpone(ms: number): void {
    if (this.#probe === undefined) return;
    this.#probe.indirectAt += ms;
    this.#probe.endsAt += ms;
    this.#beginsAt += ms;
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }

  #begin(now: number): void {
    const { probeIntervalMs, probeTimeoutMs } = this.#settings;
    this.#probe = undefined;
    const { multiplier } = this.#health;
    this.#beginsAt = now + probeIntervalMs * multiplier;
    const target = this.#context.next();
    if (target === undefined) return;
    this.#counts.probes_total++;
    const sequence = this.#context.sequence();
    const replyMs = this.#context.replyMs(target);
    this.#probe = {
      target,
      sequence,
      indirectAt: now + Math.max(probeTimeoutMs * multiplier, replyMs),
      endsAt: Math.max(this.#beginsAt, now + repliesOfProbe * replyMs),
      hasProgressed: this.#context.watch(target),
      helpers: new Map(),
      acknowledged: false,
    };
    this.#context.send(target, { $case: "ping", value: { sequence, introduce: false } });
  }

  #probeIndirectly(probe: Probe): void {
    probe.indirectAt = Number.POSITIVE_INFINITY;
    const { target, sequence } = probe;
    for (const helper of this.#context.helpers(this.#settings.indirectProbes, target)) {
      this.#counts.indirect_probes_total++;
      probe.helpers.set(helper, false);
      this.#context.send(helper, { $case: "pingRequest", value: { sequence, target } });
    }
  }

  #endPeriod(probe: Probe, now: number): void {
    if (probe.acknowledged) return;
    this.#counts.failed_probes_total++;
    // Healthy helpers reply with a `nack`. If they are silent, the cause may be this node.
    const { helpers } = probe;
    const silent = [...helpers.values()].filter((spoke) => !spoke).length;
    this.#health.worsen(helpers.size > 0 ? silent : 1);
    if (this.#context.isInService(probe.target)) this.#context.suspect(probe.target, now);
  }
}
