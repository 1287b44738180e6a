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

/** The highest priority first, and then by name. */
function inOrder(a: Policy, b: Policy): number {
  return b.priority - a.priority || Number(a.name > b.name) - Number(a.name < b.name);
}

function isSame(a: PolicyName | undefined, b: PolicyName): boolean {
  return a?.name === b.name && a.isOperator === b.isOperator;
}

/** The policy that applies to a name, among the ordinary or among the operator policies. */
interface Choice {
  readonly name: string;
  readonly subject: PolicySubject;
  readonly isOperator: boolean;
  policy: Policy | undefined;
}

const choicesMax = 262_144;

export class Policies {
  /** The policies of each vhost, in order. */
  readonly #byVhost: Map<string, readonly Policy[]> = new Map();
  /** A cache by vhost. With it, a new policy costs one match per queue, instead of one per queue and policy. */
  readonly #choices: Map<string, Map<string, Choice>> = new Map();
  #choicesAdded = 0;

  all(): Policy[] {
    return [...this.#byVhost.values()].flat();
  }

  /** The other policies of this policy's vhost. */
  besides(policy: PolicyName): Policy[] {
    return (this.#byVhost.get(policy.vhost) ?? []).filter((other) => !isSame(other, policy));
  }

  put(policy: Policy): void {
    this.#byVhost.set(policy.vhost, [...this.besides(policy), policy].sort(inOrder));
    this.#forget(policy);
    for (const choice of this.#choices.get(policy.vhost)?.values() ?? []) {
      const isBetter = choice.policy === undefined || inOrder(policy, choice.policy) < 0;
      if (
        isBetter &&
        choice.isOperator === policy.isOperator &&
        appliesTo(policy, choice.name, choice.subject)
      )
        choice.policy = policy;
    }
  }

  /** Returns false if there is no such policy. */
  delete(policy: PolicyName): boolean {
    const left = this.besides(policy);
    if (left.length === (this.#byVhost.get(policy.vhost)?.length ?? 0)) return false;
    if (left.length === 0) this.deleteVhost(policy.vhost);
    else this.#byVhost.set(policy.vhost, left);
    this.#forget(policy);
    return true;
  }

  #forget(policy: PolicyName): void {
    const choices = this.#choices.get(policy.vhost);
    for (const [key, choice] of choices ?? []) if (isSame(choice.policy, policy)) choices!.delete(key);
  }

  deleteVhost(vhost: string): void {
    this.#byVhost.delete(vhost);
    this.#choices.delete(vhost);
  }

  #choose(vhost: string, name: string, subject: PolicySubject, isOperator: boolean): Policy | undefined {
    const key = `${isOperator} ${subject} ${name}`;
    const known = this.#choices.get(vhost)?.get(key);
    if (known !== undefined) return known.policy;
    if (++this.#choicesAdded % choicesMax === 0) this.#choices.clear();
    const policies = this.#byVhost.get(vhost)!;
    const policy = policies.find((one) => one.isOperator === isOperator && appliesTo(one, name, subject));
    const choices = this.#choices.get(vhost) ?? new Map<string, Choice>();
    this.#choices.set(vhost, choices.set(key, { name, subject, isOperator, policy }));
    return policy;
  }

  /** The policies that apply to a queue or an exchange. */
  of(vhost: string, name: string, subject: PolicySubject): EffectivePolicy {
    if (!this.#byVhost.has(vhost) || name === "") return none;
    const policy = this.#choose(vhost, name, subject, false);
    const limits = subject === "exchange" ? undefined : this.#choose(vhost, name, subject, true);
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
