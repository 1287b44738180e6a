// The gateway's methods. Each checks the request's fields, then the scope, and then the schema.
import { OptionError } from "@coterie/options";
import { type StandardSchema, validateInput } from "../../blocks/jobs/input-schema.ts";
import { UnsupportedError } from "../../client-protocol/errors.ts";
import { encode } from "../../client-protocol/frames.ts";
import type { Call, Method, Methods } from "../../client-protocol/gateway/call.ts";
import { type Fields, fieldsOf, flag, optional, text, whole } from "../../client-protocol/gateway/fields.ts";
import { type Requests, type Results, silenceMsMax } from "../protocol.ts";
import { Failures, mayCommitOf } from "./failures.ts";
import { nextPage } from "./feed-page.ts";
import type { Declaration, OfferedGroup } from "./options.ts";
import { demandScope, keyOf } from "./tokens.ts";

const anything = (_: string, value: unknown): unknown => value;
const [name, shard] = [text(64), optional(whole)];

const fields: Record<keyof Requests, Fields> = {
  propose: { group: name, command: anything, key: anything },
  read: { group: name, query: anything, shard },
  changes: {
    group: name,
    shard,
    after: optional(text(256)),
    silenceMs: (what, ms) => whole(what, ms, silenceMsMax),
  },
  shards: { group: name },
  call: { method: name, input: anything, isRepeat: flag },
};

export function methodsOf(declaration: Declaration, onDiverged: () => void): Methods {
  const served = new Served(declaration, onDiverged);
  const methodOf = (kind: keyof Requests): Method => ({
    isPoll: kind === "changes",
    run: (sent, call) => served[kind](fieldsOf<never>("The request", sent, fields[kind]), call),
  });
  return Object.fromEntries(Object.keys(fields).map((kind) => [kind, methodOf(kind as keyof Requests)]));
}

/** A result, which is encoded once the client has room for it. */
type Reply = Promise<() => Uint8Array>;

class Served {
  readonly #declared: Declaration;
  readonly #failures: Failures;

  constructor(declared: Declaration, onDiverged: () => void) {
    this.#declared = declared;
    this.#failures = new Failures(declared.host, onDiverged);
  }

  async propose({ group: name, command, key }: Requests["propose"], call: Call): Reply {
    const offered = this.#group(name, "write", call);
    const what = `A command of ${name}`;
    const ownKey = await this.#step(what, call, () =>
      key === undefined ? key : keyOf(call.caller.access, key),
    );
    const valid = await this.#valid(what, call, offered.command, command);
    const shard = await this.#step(what, call, () => offered.group.shardOf(valid));
    const { signal, timeoutMs } = call;
    const propose = (): unknown => offered.group.propose(valid, { key: ownKey, shard, signal, timeoutMs });
    const mayCommit = (error: unknown): boolean => Object(error).mayCommit !== false;
    return this.#reply(what, await this.#step(what, call, propose, mayCommit), true);
  }

  async read({ group: name, query, shard: chosen }: Requests["read"], call: Call): Reply {
    const { group, query: schema } = this.#group(name, "read", call);
    if (chosen !== undefined && chosen >= group.shards)
      throw new OptionError(`shard must be an integer from 0 to ${group.shards - 1}, not ${chosen}.`);
    const what = `A query of ${name}`;
    const valid = await this.#valid(what, call, schema, query);
    const read = async (): Promise<Results["read"]> => {
      const shard = chosen ?? group.shardOf(valid);
      return {
        ...(await group.readAt(valid, { shard, signal: call.signal, timeoutMs: call.timeoutMs })),
        shard,
      };
    };
    return this.#reply(what, await this.#step(what, call, read), false);
  }

  async changes({ group: name, shard, after, silenceMs: timeoutMs }: Requests["changes"], call: Call): Reply {
    const { group } = this.#group(name, "read", call);
    const what = `The feed of ${name}`;
    const ending = new AbortController();
    // This throws for an invalid shard or position, with a message for the client.
    const feed = group.changes({ shard, after, timeoutMs, signal: ending.signal });
    try {
      const read = (): unknown => nextPage(this.#declared.host.clock, feed, timeoutMs, call.signal);
      return this.#reply(what, await this.#step(what, call, read), false);
    } finally {
      ending.abort();
    }
  }

  async shards({ group: name }: Requests["shards"], call: Call): Reply {
    return this.#reply(name, this.#group(name, "read", call).group.shards, false);
  }

  async call({ method: name, input, isRepeat }: Requests["call"], call: Call): Reply {
    const method = this.#declared.methods.get(name);
    if (method === undefined) throw this.#unknown(`method ${name}`);
    const { access } = call.caller;
    demandScope(access, name);
    const what = `The method ${name}`;
    if (isRepeat && !method.isRepeatable) return this.#reply(what, null, true);
    const valid = await this.#valid(`The input of ${name}`, call, method.input, input);
    const wait = { signal: call.signal, timeoutMs: call.timeoutMs };
    const run = (): unknown =>
      method.run(valid, { token: access.name, wait, keyOf: (key) => keyOf(access, key) });
    const result = await this.#step(what, call, run, method.isAtomic ? mayCommitOf : () => true);
    return this.#reply(what, { result }, true);
  }

  #group(name: string, right: "read" | "write", { caller }: Call): OfferedGroup {
    const offered = this.#declared.groups.get(name);
    if (offered === undefined) throw this.#unknown(`group ${name}`);
    demandScope(caller.access, `${name}:${right}`);
    return offered;
  }

  #unknown(what: string): Error {
    return new UnsupportedError(
      `Node ${this.#declared.host.id} does not serve the ${what}. Check the name, or upgrade the nodes first.`,
    );
  }

  #valid(what: string, call: Call, schema: StandardSchema, value: unknown): Promise<unknown> {
    return this.#step(what, call, () => validateInput(schema, value, what));
  }

  /** Runs code of the application, unless the client has given up. */
  async #step<Value>(
    what: string,
    call: Call,
    run: () => Value,
    mayCommit: (error: unknown) => boolean = () => false,
  ): Promise<Awaited<Value>> {
    if (call.isAborted) throw call.signal.reason;
    try {
      return await run();
    } catch (error) {
      throw call.isAborted ? error : this.#failures.forClient(what, error, mayCommit(error));
    }
  }

  #reply(what: string, result: unknown, mayCommit: boolean): () => Uint8Array {
    return () => {
      try {
        return encode(result);
      } catch (error) {
        throw this.#failures.forClient(what, error, mayCommit);
      }
    };
  }
}
