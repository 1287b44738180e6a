import { needs } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import type { Answer, Comparison, Done, Operation } from "../../src/core/commands.ts";
import { allKeys, type KeyRange } from "../../src/core/key-range.ts";
import type { Page } from "../../src/core/keyspace/keyspace.ts";
import type { KeyValue } from "../../src/core/keyspace/versions.ts";
import { State, stateLimits } from "../../src/core/state.ts";
import { comparison, operations, range } from "../support/draws.ts";
import { Etcd, hasEtcd } from "../support/etcd.ts";

// The data model is etcd's: the same random transactions must be answered alike by etcd itself.

const base64 = (bytes: string): string => Buffer.from(bytes, "latin1").toString("base64");

/** To etcd a single 0 says "from the first key", or "to the last one". */
const rangeOf = ({ from, to }: KeyRange) => ({ key: base64(from || "\0"), range_end: base64(to ?? "\0") });

const relations = { "=": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", ">": "GREATER" };
const targets = {
  value: ["VALUE", "value"],
  version: ["VERSION", "version"],
  created: ["CREATE", "create_revision"],
  revision: ["MOD", "mod_revision"],
  lease: ["LEASE", "lease"],
} as const;

function compareOf({ keys, target, relation, operand }: Comparison) {
  const [name, field] = targets[target];
  const value = typeof operand === "string" ? base64(operand) : String(operand);
  return { ...rangeOf(keys), target: name, result: relations[relation], [field]: value };
}

function requestOf(operation: Operation) {
  if (operation.type === "put")
    return {
      request_put: { key: base64(operation.key), value: base64(operation.value), prev_kv: true },
    };
  const keys = rangeOf(operation.keys);
  return operation.type === "delete"
    ? { request_delete_range: keys }
    : { request_range: { ...keys, limit: operation.limit } };
}

interface EtcdKey {
  readonly key: string;
  readonly value?: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly version: string;
}
interface EtcdRange {
  readonly kvs?: readonly EtcdKey[];
  readonly more?: boolean;
}
interface EtcdTxn {
  readonly header: { readonly revision: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly {
    readonly response_put?: { readonly prev_kv?: EtcdKey };
    readonly response_delete_range?: { readonly deleted?: string };
    readonly response_range?: EtcdRange;
  }[];
}

const ours = (one: KeyValue) => [base64(one.key), base64(one.value), one.created, one.revision, one.version];
const theirs = (one: EtcdKey) => [
  one.key,
  one.value ?? "",
  Number(one.create_revision),
  Number(one.mod_revision),
  Number(one.version),
];

function answerSeen(answer: Answer) {
  if ("deleted" in answer) return answer.deleted;
  if ("previous" in answer) return answer.previous && ours(answer.previous);
  const { entries, more } = answer as Page;
  return [entries.map(ours), more];
}

function responseSeen(response: NonNullable<EtcdTxn["responses"]>[number]) {
  const { response_put: put, response_delete_range: gone, response_range: found } = response;
  if (put) return put.prev_kv ? theirs(put.prev_kv) : null;
  if (gone) return Number(gone.deleted ?? 0);
  return [(found?.kvs ?? []).map(theirs), found?.more ?? false];
}

const get = fc.record({ type: fc.constant("get" as const), keys: range, limit: fc.constantFrom(1, 2, 100) });
const steps = fc
  .tuple(operations, fc.array(get, { maxLength: 2 }))
  .map(([changes, reads]): Operation[] =>
    [...changes, ...reads].map((one) => (one.type === "put" ? { ...one, lease: 0 } : one)),
  );
const transaction = fc.record({ if: fc.array(comparison, { maxLength: 2 }), do: steps, else: steps });

needs(
  "etcd",
  hasEtcd,
  test,
)("returns the same as etcd for random transactions and old revisions", async (t) => {
  await using etcd = await Etcd.start();
  const state = new State(stateLimits);
  for (const [i, drawn] of (await fc.sample(transaction, { numRuns: 150 })).entries()) {
    // Revisions near the latest, so that some conditions hold.
    const near = ({ target, operand, ...rest }: Comparison): Comparison => {
      const isRevision = target === "created" || target === "revision";
      return { ...rest, target, operand: isRevision ? state.keyspace.revision - Number(operand) : operand };
    };
    const command = { type: "transaction", ...drawn, if: drawn.if.map(near) } as const;
    const done = state.apply(command, { index: i + 1, time: 0 }) as Done;
    const answer = await etcd.ask<EtcdTxn>("kv/txn", {
      compare: command.if.map(compareOf),
      success: command.do.map(requestOf),
      failure: command.else.map(requestOf),
    });
    t.deepEqual(
      [done.revision, done.succeeded, done.answers.map(answerSeen)],
      [Number(answer.header.revision), answer.succeeded ?? false, (answer.responses ?? []).map(responseSeen)],
      JSON.stringify(command),
    );
  }
  const last = state.keyspace.revision;
  const compacted = Math.floor(last / 2);
  state.apply({ type: "compact", revision: compacted }, { index: 1_000, time: 0 });
  await etcd.ask("kv/compaction", { revision: compacted });
  for (const revision of [compacted - 1, compacted, compacted + 1, last - 1, last, last + 1]) {
    const [read] = await fc.sample(get, { numRuns: 1, seed: revision });
    const query = { revision, if: [], do: [{ ...read!, keys: allKeys }], else: [] };
    const result = state.read(query);
    const asked = etcd.ask<EtcdRange>("kv/range", { ...rangeOf(allKeys), limit: read!.limit, revision });
    if (result.refused === undefined)
      t.deepEqual(answerSeen(result.answers[0]!), responseSeen({ response_range: await asked }));
    else await t.throwsAsync(asked, { message: result.refused === "compacted" ? /compacted/ : /future/ });
  }
});
