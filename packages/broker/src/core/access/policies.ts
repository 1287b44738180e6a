import { patternOf } from "./pattern.ts";
import type { Policy } from "./records.ts";

export type PolicySubject = "exchange" | "classic" | "quorum" | "stream";

/** The policies that apply to a queue or an exchange, and their combined settings. */
export interface EffectivePolicy {
  readonly policy: string | undefined;
  readonly operatorPolicy: string | undefined;
  readonly definition: Policy["definition"];
}

const targets: Readonly<Record<PolicySubject, readonly Policy["applyTo"][]>> = {
  exchange: ["all", "exchanges"],
  classic: ["all", "queues", "classic_queues"],
  quorum: ["all", "queues", "quorum_queues"],
  stream: ["all", "queues", "streams"],
};

/** As in RabbitMQ, a policy with such a key does not match a queue of this type at all. */
const foreignKeys: Readonly<Record<PolicySubject, RegExp | undefined>> = {
  exchange: undefined,
  classic:
    /^(max-age|stream-max-.*|initial-cluster-size|delivery-limit|dead-letter-strategy|max-in-memory-.*|target-group-size)$/,
  quorum: /^(max-age|stream-max-.*|initial-cluster-size|queue-mode|ha-.*|queue-master-locator)$/,
  stream:
    /^(expires|message-ttl|dead-letter-.*|max-length|max-in-memory-.*|overflow|delivery-limit|queue-mode|ha-.*|queue-master-locator|target-group-size)$/,
};

function appliesTo({ applyTo, pattern, definition }: Policy, name: string, subject: PolicySubject): boolean {
  if (!targets[subject].includes(applyTo) || patternOf(pattern)?.test(name) !== true) return false;
  return !Object.keys(definition).some((key) => foreignKeys[subject]?.test(key));
}

const none: EffectivePolicy = { policy: undefined, operatorPolicy: undefined, definition: {} };

type PolicyName = Pick<Policy, "vhost" | "name" | "isOperator">;

export class Policies {
  /** The policies of each vhost: the highest priority first, and then by name. */
  readonly #byVhost: Map<string, readonly Policy[]> = new Map();

  all(): Policy[] {
    return [...this.#byVhost.values()].flat();
  }

  /** The other policies of this policy's vhost. */
  besides({ vhost, name, isOperator }: PolicyName): Policy[] {
    const known = this.#byVhost.get(vhost) ?? [];
    return known.filter((other) => other.name !== name || other.isOperator !== isOperator);
  }

  put(policy: Policy): void {
    const sorted = [...this.besides(policy), policy].sort(
      (a, b) => b.priority - a.priority || Number(a.name > b.name) - Number(a.name < b.name),
    );
    this.#byVhost.set(policy.vhost, sorted);
  }

  /** Returns false if there is no such policy. */
  delete(policy: PolicyName): boolean {
    const left = this.besides(policy);
    if (left.length === (this.#byVhost.get(policy.vhost)?.length ?? 0)) return false;
    if (left.length === 0) this.#byVhost.delete(policy.vhost);
    else this.#byVhost.set(policy.vhost, left);
    return true;
  }

  deleteVhost(vhost: string): void {
    this.#byVhost.delete(vhost);
  }

  /** Matches the name against the vhost's policies. Callers keep the result until a policy changes. */
  of(vhost: string, name: string, subject: PolicySubject): EffectivePolicy {
    const known = this.#byVhost.get(vhost);
    if (known === undefined || name === "") return none;
    const find = (isOperator: boolean): Policy | undefined =>
      known.find((one) => one.isOperator === isOperator && appliesTo(one, name, subject));
    const policy = find(false);
    const limits = subject === "exchange" ? undefined : find(true);
    const definition = { ...policy?.definition };
    for (const [key, limit] of Object.entries(limits?.definition ?? {}))
      definition[key] = stricter(definition[key], limit);
    return { policy: policy?.name, operatorPolicy: limits?.name, definition };
  }
}

function stricter(value: unknown, limit: unknown): unknown {
  if (typeof value !== "number" || typeof limit !== "number") return limit;
  // A negative delivery limit means that there is no limit.
  return value < 0 || limit < 0 ? Math.max(value, limit) : Math.min(value, limit);
}
