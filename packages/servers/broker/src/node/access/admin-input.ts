import { Pattern } from "../../core/access/pattern.ts";
import { PatternError } from "../../core/access/pattern-syntax.ts";
import { type PasswordHash, type Policy, policyTargets } from "../../core/access/records.ts";
import { BrokerRefusedError } from "../../errors.ts";
import type { PolicyChange, UserChange } from "./admin-types.ts";
import { hashBytes, hashPassword, saltBytes } from "./passwords.ts";

// The node checks a change before it proposes the change. So a later release can accept more without a new version of the rules.

const nameBytesMax = 255;
const tagsMax = 64;
/** A changed policy is matched against all queues of its vhost in one step. */
const policyStatesMax = 512;

export function refuse(message: string): never {
  throw new BrokerRefusedError(message, { reason: "invalid" });
}

export function checkedText(what: string, value: unknown): string {
  return typeof value === "string" ? value : refuse(`${what} must be a string.`);
}

/** A name that fits into an AMQP short string. */
export function checkedName(what: string, value: unknown, bytesMin = 1): string {
  const name = checkedText(what, value);
  const bytes = Buffer.from(name);
  if (bytes.length < bytesMin || bytes.length > nameBytesMax || bytes.toString() !== name)
    refuse(`${what} must have ${bytesMin} to ${nameBytesMax} bytes of UTF-8.`);
  return name;
}

export function checkedChoice<Choice>(what: string, value: unknown, choices: readonly Choice[]): Choice {
  return choices.includes(value as Choice)
    ? (value as Choice)
    : refuse(`${what} must be one of ${choices.join(", ")}.`);
}

export function checkedTags(tags: unknown): readonly string[] {
  if (!Array.isArray(tags) || tags.length > tagsMax)
    refuse(`tags must be a list of at most ${tagsMax} names.`);
  return tags.map((tag) => checkedName("A tag", tag));
}

export function checkedPattern(
  what: string,
  value: unknown,
  statesMax: number = Number.POSITIVE_INFINITY,
): string {
  const source = checkedText(what, value);
  try {
    if (new Pattern(source).states > statesMax)
      throw new PatternError(`it needs more than ${statesMax} states`);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    refuse(`${what} is not a regular expression that the broker can match: ${error.message}.`);
  }
  return source;
}

/** Undefined if the change keeps the password. */
export function checkedPassword(user: UserChange, salt: Uint8Array): PasswordHash | undefined {
  const { password, passwordHash, hashingAlgorithm = "sha256" } = user;
  checkedChoice("hashingAlgorithm", hashingAlgorithm, Object.keys(hashBytes));
  if (password !== undefined && passwordHash !== undefined)
    refuse("Give password or passwordHash, not both.");
  if (password === "" || passwordHash === "") return { passwordHash: "", hashingAlgorithm };
  if (password !== undefined) return hashPassword(checkedText("password", password), salt, hashingAlgorithm);
  if (passwordHash === undefined) return undefined;
  const bytes = Buffer.from(checkedText("passwordHash", passwordHash), "base64");
  if (bytes.length !== saltBytes + hashBytes[hashingAlgorithm])
    refuse(`passwordHash must be ${saltBytes} bytes of salt and a hash by ${hashingAlgorithm}, in base64.`);
  return { passwordHash: bytes.toString("base64"), hashingAlgorithm };
}

type Check = (value: unknown) => boolean;

const isName: Check = (value) => typeof value === "string" && Buffer.byteLength(value) <= nameBytesMax;
const from =
  (least: number): Check =>
  (value) =>
    Number.isSafeInteger(value) && (value as number) >= least;
const oneOf =
  (...choices: readonly unknown[]): Check =>
  (value) =>
    choices.includes(value);
const anything: Check = () => true;

/** The keys that an operator policy may have. */
const limitKeys: Readonly<Record<string, Check>> = {
  "delivery-limit": Number.isSafeInteger,
  expires: from(1),
  "max-length": from(0),
  "max-length-bytes": from(0),
  "message-ttl": from(0),
  overflow: oneOf("drop-head", "reject-publish", "reject-publish-dlx"),
  // Accepted without effect.
  "max-in-memory-bytes": from(0),
  "max-in-memory-length": from(0),
  "queue-version": oneOf(1, 2),
  "target-group-size": from(1),
};

const policyKeys: Readonly<Record<string, Check>> = {
  ...limitKeys,
  "alternate-exchange": isName,
  "dead-letter-exchange": isName,
  "dead-letter-routing-key": isName,
  "max-age": (value) => typeof value === "string" && /^[1-9]\d{0,9}[YMDhms]$/.test(value),
  "stream-max-segment-size-bytes": from(0),
  // Accepted without effect, so that RabbitMQ's definitions can be imported.
  "consumer-timeout": from(0),
  "dead-letter-strategy": oneOf("at-most-once", "at-least-once"),
  "initial-cluster-size": from(0),
  "queue-leader-locator": oneOf("client-local", "balanced", "random", "least-leaders"),
  "queue-master-locator": isName,
  "queue-mode": oneOf("default", "lazy"),
  "stream-filter-size-bytes": from(16),
  "federation-upstream": isName,
  "federation-upstream-set": isName,
  "ha-mode": isName,
  "ha-params": anything,
  "ha-promote-on-failure": isName,
  "ha-promote-on-shutdown": isName,
  "ha-sync-batch-size": from(1),
  "ha-sync-mode": isName,
};

export function checkedPolicy(policy: PolicyChange): Policy {
  const { definition, applyTo = "all", priority = 0, isOperator = false } = policy;
  if (!Number.isFinite(priority)) refuse("priority must be a number.");
  const isObject = typeof definition === "object" && definition !== null;
  if (!isObject || Object.keys(definition).length === 0) refuse("definition must have at least one key.");
  const checks = checkedChoice("isOperator", isOperator, [true, false]) ? limitKeys : policyKeys;
  for (const [key, value] of Object.entries(definition)) {
    if (!Object.hasOwn(checks, key))
      refuse(`'${key}' is not a key of ${isOperator ? "an operator" : "a"} policy.`);
    if (!checks[key]!(value)) refuse(`The policy has an invalid value for '${key}'.`);
  }
  return {
    vhost: checkedName("vhost", policy.vhost),
    name: checkedName("name", policy.name),
    pattern: checkedPattern("pattern", policy.pattern, policyStatesMax),
    applyTo: checkedChoice("applyTo", applyTo, policyTargets),
    priority,
    definition,
    isOperator,
  };
}
