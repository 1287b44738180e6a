import type { Condition, Entry, Step, Store } from "@coterie/store";
import type { ConsoleCluster } from "../console-cluster.ts";
import { parseChanges, unmetCondition } from "./changes.ts";
import { type ConditionHeaders, entityTag, Preconditions } from "./conditions.ts";
import { consistencyOf, keyNotFound } from "./problem.ts";
import { type ApiAnswer, type ApiRequest, json, noContent, type Routes, stream } from "./request.ts";

const chunkLength = 64 * 1024;

const conditionsOf = ({ header }: ApiRequest): ConditionHeaders => ({
  "if-match": header("if-match"),
  "if-none-match": header("if-none-match"),
});

/** A missing key has the revision 0. */
const atRevision = (key: string, revision: number): Condition => [key, "revision", "=", revision];

/** Executes a step if the request's conditions hold for its key. Reads the key again if it has changed in the meantime. */
async function write(
  store: Store,
  request: ApiRequest,
  step: Step,
): Promise<{ readonly revision: number; readonly results: readonly unknown[] }> {
  const { name: key, wait } = request;
  const preconditions = new Preconditions(conditionsOf(request));
  if (preconditions.condition === "none") return store.txn({ do: [step] }, wait);
  for (;;) {
    const revision = (await store.get(key, wait))?.revision ?? 0;
    if (preconditions.failing(revision)) throw preconditions.refusal(revision);
    const result = await store.txn({ if: [atRevision(key, revision)], do: [step] }, wait);
    if (result.succeeded) return result;
  }
}

async function read(store: Store, request: ApiRequest): Promise<ApiAnswer> {
  const entry = await store.get(request.name, { ...request.wait, consistency: consistencyOf(request.query) });
  if (entry === null) throw keyNotFound();
  const preconditions = Preconditions.ofRead(conditionsOf(request));
  const failing = preconditions.failing(entry.revision);
  if (failing === "if-match") throw preconditions.refusal(entry.revision);
  const headers = { "content-type": "application/octet-stream", etag: entityTag(entry.revision) };
  return failing ? { status: 304, headers, body: null } : { status: 200, headers, body: entry.valueBytes };
}

async function* listed(entries: AsyncIterable<Entry>): AsyncGenerator<Uint8Array> {
  let [text, comma] = ['{"keys":[', ""];
  for await (const { key, revision, valueBytes } of entries) {
    text += `${comma}\n${JSON.stringify({ key, revision, bytes: valueBytes.length })}`;
    comma = ",";
    if (text.length < chunkLength) continue;
    yield Buffer.from(text);
    text = "";
  }
  yield Buffer.from(`${text}\n]}\n`);
}

async function transact(store: Store, { body, wait }: ApiRequest): Promise<ApiAnswer> {
  const { conditions, puts, removals } = parseChanges(await body());
  const result = await store.txn(
    {
      if: conditions.map(([key, revision]) => atRevision(key, revision)),
      do: [...puts.map(([put, value]) => ({ put, value })), ...removals.map((key) => ({ delete: key }))],
      else: conditions.map(([get]) => ({ get })),
    },
    wait,
  );
  if (!result.succeeded) {
    const found = result.results.map((entry) => entry?.revision ?? 0);
    const failing = conditions.findIndex(([, revision], i) => revision !== found[i]);
    throw unmetCondition(conditions[failing]![0], found[failing]!);
  }
  const revisions = [...puts.map(([key]) => [key, result.revision]), ...removals.map((key) => [key, 0])];
  return json({ revisions: Object.fromEntries(revisions) });
}

/** The routes of the cluster's store. The first request opens the store. */
export function keyRoutes(cluster: ConsoleCluster): Routes {
  const withStore =
    (handle: (store: Store, request: ApiRequest) => Promise<ApiAnswer>) => async (request: ApiRequest) =>
      handle(await cluster.store(request.wait), request);
  return {
    "/kv/": {
      GET: withStore(read),
      PUT: withStore(async (store, request) => {
        const { revision } = await write(store, request, { put: request.name, value: await request.body() });
        return json({ revision }, { etag: entityTag(revision) });
      }),
      DELETE: withStore(async (store, request) => {
        const { results } = await write(store, request, { delete: request.name });
        if (results[0] === 0) throw keyNotFound();
        return noContent;
      }),
    },
    "/keys": {
      GET: withStore((store, { query: { prefix = "" }, wait }) =>
        stream("application/json", listed(store.entries({ prefix }, wait))),
      ),
    },
    "/txn": { POST: withStore(transact) },
  };
}
