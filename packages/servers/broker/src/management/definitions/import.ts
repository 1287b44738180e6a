import type { Queue } from "../../core/model.ts";
import { BrokerRefusedError } from "../../errors.ts";
import { Fields } from "../fields.ts";
import { badRequest, HttpError } from "../http-error.ts";
import { type Caller, vhostOf } from "../route.ts";
import { changeBinding } from "../routes/bindings.ts";
import { knownExchangeTypes } from "../routes/cluster.ts";
import { declareExchange } from "../routes/exchanges.ts";
import { putGlobalParameter } from "../routes/parameters.ts";
import { putPolicy } from "../routes/policies.ts";
import { declareQueue } from "../routes/queues.ts";
import { putPermission, putTopicPermission, putUser } from "../routes/users.ts";
import { putVhost } from "../routes/vhosts.ts";
import { misspelledFields } from "./misspelled-fields.ts";

/** This many changes are sent together, so that they share log entries. */
const batchSize = 200;
const errorsShown = 20;

/** Policy keys for features that this broker lacks. Keys that only tune RabbitMQ's storage or replicas need no warning. */
const inertPolicyKeys = ["federation-upstream", "federation-upstream-set", "consumer-timeout"];

/** Unlike `PUT`, an import makes durable what does not say otherwise. */
const declarationDefaults = { durable: true };

/** Exports of RabbitMQ 3.0 to 3.5 do not name their hashing algorithm. */
function userDefaults(definitions: Fields): Fields["json"] {
  const version = definitions.value("rabbitmq_version", definitions.value("rabbit_version", ""));
  const isMd5 = typeof version === "string" && /^3\.[0-5]\./.test(version);
  return isMd5 ? { hashing_algorithm: "rabbit_password_hashing_md5" } : {};
}

function labelOf(kind: string, item: Fields): string {
  const names = ["vhost", "user", "name", "source", "destination"].map((field) => item.json[field]);
  return `${kind} ${JSON.stringify(names.filter((name) => typeof name === "string"))}`;
}

/** Imports RabbitMQ's definitions. Like RabbitMQ, it deletes nothing, and leaves existing queues and exchanges alone. */
class Import {
  readonly warnings: string[] = [];
  readonly errors: string[] = [];
  readonly #caller: Caller;
  readonly #onlyVhost: string | undefined;
  /** Queues and exchanges that were skipped, so that their bindings are skipped too. */
  readonly #skipped: Set<string> = new Set();
  /** Queues and exchanges that the file has defined so far. */
  readonly #defined: Set<string> = new Set();

  constructor(caller: Caller, onlyVhost: string | undefined) {
    this.#caller = caller;
    this.#onlyVhost = onlyVhost;
  }

  async run(definitions: Fields): Promise<void> {
    const caller = this.#caller;
    const ofCluster: Record<string, (item: Fields) => unknown> = {
      users: (item) =>
        this.#warnOfLimits("user", item) ??
        putUser(caller, item.text("name"), item.withDefaults(userDefaults(definitions))),
      vhosts: (item) => this.#warnOfLimits("vhost", item) ?? putVhost(caller, item.text("name"), item),
      permissions: (item) => putPermission(caller, item.text("vhost"), item.text("user"), item),
      topic_permissions: (item) => putTopicPermission(caller, item.text("vhost"), item.text("user"), item),
      global_parameters: (item) => this.#globalParameter(item),
    };
    const ofVhost: typeof ofCluster = {
      parameters: (item) => this.#parameter(item),
      policies: (item) => this.#policy(item, item, false),
      queues: (item) => this.#queue(item.withDefaults(declarationDefaults)),
      exchanges: (item) => this.#exchange(item.withDefaults(declarationDefaults)),
      bindings: (item) => this.#binding(item),
    };
    const steps = this.#onlyVhost === undefined ? { ...ofCluster, ...ofVhost } : ofVhost;
    // A malformed list is found before the first change.
    const lists = Object.keys(steps).map((kind) => [kind, definitions.objects(kind)] as const);
    for (const [kind, value] of Object.entries(definitions.json))
      if (!Object.hasOwn(steps, kind) && kind !== "tags" && Array.isArray(value) && value.length > 0)
        this.warnings.push(`The list '${kind}' was skipped: it cannot be imported here.`);
    for (const [kind, items] of lists)
      for (let at = 0; at < items.length; at += batchSize)
        await Promise.all(items.slice(at, at + batchSize).map((item) => this.#try(kind, item, steps[kind]!)));
  }

  async #try(kind: string, item: Fields, step: (item: Fields) => unknown): Promise<void> {
    for (const [name, meant] of misspelledFields(kind, item))
      this.warnings.push(`${labelOf(kind, item)}: The field '${name}' was ignored. Did you mean '${meant}'?`);
    try {
      await step(item);
    } catch (error) {
      if (!(error instanceof BrokerRefusedError || error instanceof HttpError)) throw error;
      this.errors.push(`${labelOf(kind, item)}: ${error.message}`);
    }
  }

  #vhostOf(item: Fields): string {
    return this.#onlyVhost ?? item.text("vhost");
  }

  #describe(kind: string, name: string, item: Fields): string {
    return `${kind} '${name}' in vhost '${this.#vhostOf(item)}'`;
  }

  #skip(what: string, why: string): void {
    this.#skipped.add(what);
    this.warnings.push(`The ${what} was skipped: ${why}.`);
  }

  #warnOfLimits(kind: string, item: Fields): undefined {
    const name = item.text("name");
    if (Object.keys(item.value("limits", {}) as object).length > 0)
      this.warnings.push(`The limits of ${kind} '${name}' were skipped: this broker has no such limits.`);
    if (item.object("metadata", {}).flag("protected_from_deletion"))
      this.warnings.push(
        `The ${kind} '${name}' is not protected from deletion: this broker has no such protection.`,
      );
  }

  async #globalParameter(item: Fields): Promise<void> {
    const name = item.text("name");
    // The id belongs to the cluster that made the export.
    if (name !== "internal_cluster_id") await putGlobalParameter(this.#caller, name, item.value("value"));
  }

  async #parameter(item: Fields): Promise<void> {
    const component = item.text("component");
    if (component === "operator_policy") return this.#policy(item, item.object("value"), true);
    this.#skip(
      this.#describe("parameter", item.text("name"), item),
      `this broker has no component ${component}`,
    );
  }

  async #policy(item: Fields, policy: Fields, isOperator: boolean): Promise<void> {
    const name = item.text("name");
    await putPolicy(this.#caller, { vhost: this.#vhostOf(item), name, isOperator }, policy);
    for (const key of inertPolicyKeys)
      if (policy.object("definition").has(key))
        this.warnings.push(`The key '${key}' of ${this.#describe("policy", name, item)} has no effect.`);
  }

  /** As in RabbitMQ, the first definition of a name counts. */
  #isRepeated(what: string): boolean {
    const isRepeated = this.#defined.has(what);
    if (isRepeated) this.warnings.push(`The ${what} is defined more than once. The first definition counts.`);
    this.#defined.add(what);
    return isRepeated;
  }

  #warnIfTransient(what: string, isDurable: boolean, item: Fields): void {
    if (!isDurable && item.flag("durable"))
      this.warnings.push(
        `The ${what} exists and is not durable, so a restart can delete it. To make it durable, delete it and import again.`,
      );
  }

  async #queue(item: Fields): Promise<void> {
    const [vhost, name] = [this.#vhostOf(item), item.text("name")];
    const what = this.#describe("queue", name, item);
    const find = (): Queue | undefined => vhostOf(this.#caller.server, vhost).queues.get(name);
    if (this.#isRepeated(what)) return;
    if (name.startsWith("amq.")) return this.#skip(what, "its name is reserved");
    if (find() === undefined) await declareQueue(this.#caller, vhost, name, item);
    const queue = find();
    if (queue === undefined) return;
    this.#warnIfTransient(what, queue.flags.durable, item);
    const given = item.object("arguments", {});
    const type = given.value("x-queue-type", item.value("type", queue.settings.type));
    if (typeof type === "string" && type !== queue.settings.type)
      this.warnings.push(
        `The ${what} has the type ${queue.settings.type}, not ${type}. Only the argument x-queue-type of a new queue sets the type.`,
      );
    if (given.value("x-single-active-consumer", false) === "true")
      this.warnings.push(`The ${what} ignores x-single-active-consumer: write true without quotes.`);
  }

  async #exchange(item: Fields): Promise<void> {
    const [vhost, name, type] = [this.#vhostOf(item), item.text("name"), item.text("type", "direct")];
    const what = this.#describe("exchange", name, item);
    if (this.#isRepeated(what)) return;
    const known = vhostOf(this.#caller.server, vhost).exchanges.get(name);
    if (known !== undefined) return this.#warnIfTransient(what, known.settings.durable, item);
    if (name.startsWith("amq.")) this.#skip(what, "its name is reserved");
    else if (!knownExchangeTypes.includes(type))
      this.#skip(what, `this broker has no exchanges of the type ${type}`);
    else await declareExchange(this.#caller, vhost, name, item);
  }

  async #binding(item: Fields): Promise<void> {
    const [source, destination] = [item.text("source"), item.text("destination")];
    const type = item.oneOf("destination_type", ["queue", "exchange"]);
    const [from, to] = [this.#describe("exchange", source, item), this.#describe(type, destination, item)];
    // RabbitMQ has exchanges of its own for logs, traces and events.
    if (source.startsWith("amq.rabbitmq.") || this.#skipped.has(from) || this.#skipped.has(to))
      return this.#skip(`binding from '${source}' to ${to}`, "one of its ends is missing");
    const about = { key: item.short("routing_key", ""), arguments: item.table("arguments") };
    await changeBinding(this.#caller, "bind", {
      vhost: this.#vhostOf(item),
      source,
      destination,
      type,
      ...about,
    });
  }
}

/**
 * Returns a sentence for each thing that this broker does not support. If items are invalid, imports the others and then throws
 * `HttpError`. With `vhost`, imports the definitions of one vhost into that vhost.
 */
export async function importDefinitions(
  { server, wait }: Caller,
  definitions: unknown,
  vhost?: string,
): Promise<readonly string[]> {
  const work = new Import({ server, wait }, vhost);
  await work.run(new Fields(definitions, "The definitions"));
  const { errors, warnings } = work;
  if (errors.length === 0) return warnings;
  const lines = [...errors.slice(0, errorsShown), ...warnings];
  return badRequest(
    `The definitions were imported except for ${errors.length} of them:\n${lines.join("\n")}`,
  );
}
