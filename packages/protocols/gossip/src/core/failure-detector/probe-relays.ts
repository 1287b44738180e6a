import type { NodeId } from "@coterie/ports";
import type { PingRequest } from "../../gen/membership.ts";
import type { CrashChecks } from "./crash-checks.ts";
import type { DetectorContext } from "./failure-detector.ts";

/** A probe of `target` on behalf of `asker`. */
interface Relay {
  readonly asker: NodeId;
  readonly sequence: number;
  readonly target: NodeId;
  nackAt: number;
}

/** Maximum number of probes relayed at the same time. Only a failing cluster or an attacker requests more. */
const relaysMax = 1_024;

/** Serves indirect probes: pings a member on behalf of another one, and reports whether it replied. */
export class ProbeRelays {
  readonly #context: DetectorContext;
  /** How long to wait for the target before the asker gets a `nack`. */
  readonly #timeoutMs: number;
  /** Relayed probes that wait for the target's reply, oldest first. The key is the sequence number of this member's ping. */
  readonly #open = new Map<number, Relay>();
  /** Relayed probes whose asker got a `nack`. If the target still replies, the reply is forwarded. */
  readonly #late = new Map<number, Relay>();
  readonly #crashes: CrashChecks | undefined;

  constructor(context: DetectorContext, timeoutMs: number, crashes?: CrashChecks) {
    this.#crashes = crashes;
    this.#context = context;
    this.#timeoutMs = timeoutMs;
  }

  /** All requests have the same timeout, so the oldest is due first. */
  get deadline(): number {
    const [first] = this.#open.values();
    return first?.nackAt ?? Number.POSITIVE_INFINITY;
  }

  requested(asker: NodeId, { sequence, target, wantsPing }: PingRequest, now: number): void {
    if (!this.#context.isInService(target) || this.#open.size >= relaysMax)
      return this.#nack({ asker, sequence, target }, now);
    const own = this.#context.sequence();
    this.#open.set(own, { asker, sequence, target, nackAt: now + this.#timeoutMs });
    const value = { sequence: own, introduce: false, ...(wantsPing && { caller: asker }) };
    this.#context.send(target, { $case: "ping", value });
  }

  /** Returns whether the reply belongs to an indirect probe, and forwards it if so. */
  acknowledged(from: NodeId, sequence: number): boolean {
    const relay = this.#open.get(sequence) ?? this.#late.get(sequence);
    if (relay === undefined || relay.target !== from) return false;
    this.#open.delete(sequence);
    this.#late.delete(sequence);
    this.#context.send(relay.asker, { $case: "ack", value: { sequence: relay.sequence } });
    return true;
  }

  advance(now: number): void {
    for (const [own, relay] of this.#open) {
      if (relay.nackAt > now) return;
      this.#open.delete(own);
      this.#late.set(own, relay);
      const [oldest] = this.#late.keys();
      if (this.#late.size > relaysMax && oldest !== undefined) this.#late.delete(oldest);
      this.#nack(relay, now);
    }
  }

  #nack({ asker, sequence, target }: Omit<Relay, "nackAt">, now: number): void {
    const value = this.#crashes?.confirms(target, now) ? { sequence, refused: true } : { sequence };
    this.#context.send(asker, { $case: "nack", value });
  }

  postpone(ms: number): void {
    for (const relay of this.#open.values()) relay.nackAt += ms;
  }
}
